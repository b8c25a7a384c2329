import * as z from 'zod'

/** The term and index of the last entry in an etcd member's log. */
export const RaftPositionSchema = z.lazy(() =>
  z.strictObject({ term: z.int().min(0), index: z.int().min(0) }),
)
export type RaftPosition = z.infer<typeof RaftPositionSchema>

/** Orders logs as a Raft election does. The newest log of any majority has every acknowledged write. */
export const compareRaftPositions = (a: RaftPosition, b: RaftPosition): number =>
  a.term - b.term || a.index - b.index
