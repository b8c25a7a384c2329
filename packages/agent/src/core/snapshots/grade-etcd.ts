import type { Snapshot } from '@drover/protocol'

/** An etcd member's status at one point in time, or null if it didn't respond. */
export type MemberSeen = {
  readonly votes: boolean
  readonly leader: string | null
  readonly healthy: boolean
} | null

/**
 * The member's status before and after an etcd snapshot. `agreed` means that it had caught up with the leader
 * just before.
 */
export type CopySeen = { readonly agreed: boolean; readonly before: MemberSeen; readonly after: MemberSeen }

const isWell = (seen: MemberSeen): boolean =>
  seen !== null && seen.votes && seen.healthy && seen.leader !== null

/**
 * Grades an etcd snapshot as consistent if the member was a healthy, up-to-date voter with the same leader
 * before and after.
 */
export const gradeEtcd = ({ agreed, before, after }: CopySeen): Snapshot['grade'] =>
  agreed && isWell(before) && isWell(after) && before?.leader === after?.leader ? 'consistent' : 'degraded'
