import type { HostView, PlannerInput } from '@drover/protocol'
import { isSkippableOfflineAgent, membersOf } from '../cluster-state/members.ts'
import { hasMoved } from './address-moves.ts'

const LONG_OFFLINE: HostView['online'] = { value: false, seenAt: 0 }

/**
 * A run can neither test a firewall nor start k3s at an address that a host no longer has. If the run could
 * finish without that host, the host counts as offline, and a later plan moves it.
 */
export const withMovedMembersSkipped = (input: PlannerInput): PlannerInput => {
  const { view } = input
  const skipped = membersOf(input)
    .filter((member) => member.online.value && hasMoved(input, member.id))
    .filter((member) => isSkippableOfflineAgent(input, { ...member, online: LONG_OFFLINE }))
    .map(({ id }) => [id, { ...view.hosts[id], online: LONG_OFFLINE }] as const)
  if (skipped.length === 0) return input
  return { ...input, view: { ...view, hosts: { ...view.hosts, ...Object.fromEntries(skipped) } } }
}
