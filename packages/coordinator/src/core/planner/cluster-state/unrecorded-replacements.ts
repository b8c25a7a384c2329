// Finds the servers that joined in a replacement which a restored database predates.
import { type HostId, type HostView, isVotingMember } from '@drover/protocol'
import { serverIdsOf } from './members.ts'
import type { ResolveInput } from './resolve-input.ts'
import { isAssignable, mayTakeRole, type RoleCandidate, roleCandidatesOf } from './role-candidate.ts'
import { isOutOfEtcd } from './role-changes.ts'

/** True if the other servers report neither an etcd member nor a Node for a server that has data. */
export const hasBeenRemoved = (host: HostView | undefined): boolean =>
  host !== undefined && isOutOfEtcd(host) && host.external.node === 'absent'

/**
 * Returns the hosts that vote in the cluster's etcd, but have no role. That is only their own report, so it
 * counts only in a reviewed plan, and for at most as many hosts as there are removed servers.
 */
export const unrecordedReplacementsOf = (input: ResolveInput): readonly RoleCandidate[] => {
  const { previous, view, spec, unasked } = input
  if (previous === null || unasked === true) return []
  const removed = serverIdsOf(previous.roles).filter((id) => hasBeenRemoved(view.hosts[id]))
  if (removed.length === 0) return []
  const isUnrecordedVoter = (id: HostId, { online, own: { claim, etcd } }: HostView): boolean =>
    previous.roles[id] === undefined &&
    online.value &&
    claim?.cluster === spec.cluster &&
    claim.incarnation === previous.incarnation &&
    isVotingMember(etcd)
  return roleCandidatesOf(view)
    .filter(({ id, host }) => isUnrecordedVoter(id, host))
    .filter((one) => isAssignable(input, one) && mayTakeRole(one.host, 'server'))
    .slice(0, removed.length)
}
