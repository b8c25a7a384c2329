import type { HostId, PlannerInput, Request } from '@drover/protocol'
import { type Member, membersOf } from '../cluster-state/members.ts'

export type MaintenanceRequest = Extract<Request, { readonly kind: 'reboot' | 'drain' | 'uncordon' }>

export const isMaintenanceRequest = (request: Request): request is MaintenanceRequest =>
  request.kind === 'reboot' || request.kind === 'drain' || request.kind === 'uncordon'

/** Returns the open request to reboot, drain or uncordon hosts, if any. */
export const maintenanceRequestOf = ({
  requests,
}: Pick<PlannerInput, 'requests'>): MaintenanceRequest | undefined =>
  requests.filter(isMaintenanceRequest).find(({ state }) => state === 'open')

/** Returns the members that a request lists, in its order, each with its entry. */
export const requestedMembers = <T extends { readonly id: HostId }>(
  input: PlannerInput,
  entries: readonly T[],
): readonly (Member & T)[] => {
  const members = new Map(membersOf(input).map((member) => [member.id, member]))
  return entries.flatMap((entry) => {
    const member = members.get(entry.id)
    return member === undefined ? [] : [{ ...member, ...entry }]
  })
}
