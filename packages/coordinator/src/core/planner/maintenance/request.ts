import {
  compareNames,
  createMessage,
  type Finding,
  type HostId,
  type MessageCode,
  type PlannerInput,
  type Request,
} from '@drover/protocol'
import { type Member, membersOf } from '../cluster-state/members.ts'
import { finding } from '../finding.ts'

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

/** The params of a new request, and what its plan has to say about them. */
export type Choice<P> = { readonly params: P; readonly findings: readonly Finding[] }

/** Returns the given members, or all, by name. */
export const chosenMembers = (input: PlannerInput, hosts: readonly HostId[] | undefined): readonly Member[] =>
  membersOf(input)
    .filter(({ id }) => hosts?.includes(id) ?? true)
    .toSorted((a, b) => compareNames(a.name, b.name))

export const votersOf = (input: PlannerInput): HostId[] =>
  membersOf(input, 'server').flatMap(({ id, membership }) => (membership === 'voter' ? [id] : []))

export const hostFinding = (
  { spec: { cluster } }: PlannerInput,
  [level, code]: readonly [Finding['level'], MessageCode],
  { id, name }: Member,
): Finding => finding(level, createMessage(code, { cluster, host: name }), [id])
