import { isRestorableSnapshot, type Snapshot, type SnapshotFact, SnapshotSchema } from '@drover/protocol'
import { parseJsonAs } from '../json.ts'

/** The Kubernetes objects in a kine datastore: the keys whose newest row isn't a deletion. */
const KINE_OBJECTS = `kine AS k WHERE k.deleted = 0 AND k.name >= '/registry/' AND k.name < '/registry0'
  AND k.id = (SELECT max(id) FROM kine WHERE name = k.name)`
export const COUNT_KINE_OBJECTS_SQL = `SELECT count(*) FROM ${KINE_OBJECTS}`
export const KINE_OBJECT_KEYS_SQL = `SELECT k.name FROM ${KINE_OBJECTS} ORDER BY k.id`

/** Parses a snapshot's meta.json. Returns null if it is corrupt. */
export const parseSnapshotMeta = (text: string): Snapshot | null => parseJsonAs(SnapshotSchema, text)

export const renderSnapshotMeta = (snapshot: Snapshot): string => `${JSON.stringify(snapshot)}\n`

/** Sorts snapshots newest first, breaking ties by descending name. */
export const newestFirst = <S extends Pick<Snapshot, 'at' | 'name'>>(all: readonly S[]): readonly S[] =>
  all.toSorted((a, b) => b.at - a.at || (a.name < b.name ? 1 : -1))

/**
 * Returns a cluster's restorable snapshots, newest first: those that are consistent and can be decrypted with
 * the host's token.
 */
export const restorableSnapshotsOf = (
  all: readonly SnapshotFact[],
  cluster: string,
): readonly SnapshotFact[] => newestFirst(all.filter((one) => isRestorableSnapshot(one, cluster)))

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
