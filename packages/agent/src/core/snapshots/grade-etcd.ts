import type { Snapshot } from '@drover/protocol'

/** An etcd member's status at one point in time, or null if it didn't respond. */
export type EtcdMemberObservation = {
  readonly votes: boolean
  readonly leader: string | null
  readonly healthy: boolean
} | null

/**
 * The member's status before and after an etcd snapshot. `agreed` means that it had caught up with the leader
 * just before.
 */
export type EtcdStatusAroundSnapshot = {
  readonly agreed: boolean
  readonly before: EtcdMemberObservation
  readonly after: EtcdMemberObservation
}

const isHealthyVoter = (member: EtcdMemberObservation): boolean =>
  member !== null && member.votes && member.healthy && member.leader !== null

/**
 * Grades an etcd snapshot as consistent if the member was a healthy, up-to-date voter with the same leader
 * before and after.
 */
export const gradeEtcdSnapshot = ({ agreed, before, after }: EtcdStatusAroundSnapshot): Snapshot['grade'] =>
  agreed && isHealthyVoter(before) && isHealthyVoter(after) && before?.leader === after?.leader
    ? 'consistent'
    : 'degraded'
