import { type EtcdMember, quorumOf, votersOf } from './member.ts'
import { type EtcdRefusal, ETCD_REFUSALS } from './refusals.ts'

/** A member as the etcd leader sees it when it evaluates a membership change. */
export type MemberSeenByLeader = Pick<EtcdMember, 'id' | 'name' | 'learner'> & {
  /** True if a learner has caught up with the leader. */
  readonly synced: boolean
  /**
   * How long the leader has been connected to the member. Infinity for the leader itself, and null if
   * disconnected.
   */
  readonly connectedMs: number | null
}

/** A member counts as healthy once it has been connected for this long. */
const HEALTHY_AFTER_MS = 5_000

const isHealthy = ({ connectedMs }: MemberSeenByLeader): boolean =>
  connectedMs !== null && connectedMs >= HEALTHY_AFTER_MS

const isStarted = ({ name }: MemberSeenByLeader): boolean => name !== ''

/** Returns why etcd would refuse a new learner (an unhealthy voter or an existing learner), or null. */
export const checkAddLearner = (members: readonly MemberSeenByLeader[]): EtcdRefusal | null => {
  if (!votersOf(members).every(isHealthy)) return ETCD_REFUSALS.unhealthy
  return members.some(({ learner }) => learner) ? ETCD_REFUSALS.tooManyLearners : null
}

/** Returns why etcd would refuse to promote a member, or null. */
export const checkPromoteLearner = (
  members: readonly MemberSeenByLeader[],
  id: string,
): EtcdRefusal | null => {
  const member = members.find((one) => one.id === id)
  if (member === undefined) return ETCD_REFUSALS.noMember
  if (!member.learner) return ETCD_REFUSALS.isVoter
  if (!member.synced) return ETCD_REFUSALS.notInSync
  const voters = votersOf(members)
  return voters.filter(isStarted).length + 1 < quorumOf(voters.length + 1)
    ? ETCD_REFUSALS.tooFewStarted
    : null
}

/**
 * Returns why etcd would refuse to remove a member, or null. Removing a disconnected member skips the health
 * check, because it doesn't contribute to quorum.
 */
export const checkRemoveMember = (members: readonly MemberSeenByLeader[], id: string): EtcdRefusal | null => {
  const member = members.find((one) => one.id === id)
  if (member === undefined) return ETCD_REFUSALS.noMember
  if (member.learner) return null
  const voters = votersOf(members)
  const quorum = quorumOf(voters.length - 1)
  if (voters.filter((one) => one !== member && isStarted(one)).length < quorum)
    return ETCD_REFUSALS.tooFewStarted
  if (member.connectedMs === null) return null
  return voters.filter(isHealthy).length - 1 < quorum ? ETCD_REFUSALS.unhealthy : null
}
