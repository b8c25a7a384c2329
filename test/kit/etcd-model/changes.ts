import { type EtcdMember, quorumOf, votersOf } from './member.ts'
import { type Refusal, REFUSALS } from './refusals.ts'

/** A member as the etcd leader sees it when it evaluates a membership change. */
export type SeenMember = Pick<EtcdMember, 'id' | 'name' | 'learner'> & {
  /** True if a learner has caught up with the leader. */
  readonly synced: boolean
  /**
   * How long the leader has been connected to the member. Infinity for the leader itself, and null if
   * disconnected.
   */
  readonly connectedMs: number | null
}

/** A member counts as healthy once it has been connected for this long. */
const STEADY_AFTER = 5_000

const isSteady = ({ connectedMs }: SeenMember): boolean => connectedMs !== null && connectedMs >= STEADY_AFTER

const isStarted = ({ name }: SeenMember): boolean => name !== ''

/** Returns why etcd would refuse a new learner (an unhealthy voter or an existing learner), or null. */
export const againstAdding = (members: readonly SeenMember[]): Refusal | null => {
  if (!votersOf(members).every(isSteady)) return REFUSALS.unhealthy
  return members.some(({ learner }) => learner) ? REFUSALS.tooManyLearners : null
}

/** Returns why etcd would refuse to promote a member, or null. */
export const againstPromoting = (members: readonly SeenMember[], id: string): Refusal | null => {
  const member = members.find((one) => one.id === id)
  if (member === undefined) return REFUSALS.noMember
  if (!member.learner) return REFUSALS.isVoter
  if (!member.synced) return REFUSALS.notInSync
  const voters = votersOf(members)
  return voters.filter(isStarted).length + 1 < quorumOf(voters.length + 1) ? REFUSALS.tooFewStarted : null
}

/**
 * Returns why etcd would refuse to remove a member, or null. Removing a disconnected member skips the health
 * check, because it doesn't contribute to quorum.
 */
export const againstRemoving = (members: readonly SeenMember[], id: string): Refusal | null => {
  const member = members.find((one) => one.id === id)
  if (member === undefined) return REFUSALS.noMember
  if (member.learner) return null
  const voters = votersOf(members)
  const quorum = quorumOf(voters.length - 1)
  if (voters.filter((one) => one !== member && isStarted(one)).length < quorum) return REFUSALS.tooFewStarted
  if (member.connectedMs === null) return null
  return voters.filter(isSteady).length - 1 < quorum ? REFUSALS.unhealthy : null
}
