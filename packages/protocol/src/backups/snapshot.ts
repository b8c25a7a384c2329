import * as z from 'zod'
import { DatastoreSchema, EtcdIdSchema, MAX_ETCD_MEMBERS } from '../base/datastore.ts'
import { ClusterNameSchema, Sha256Schema, TimeSchema } from '../base/ids.ts'

/**
 * A snapshot name, which is also its folder name: up to 63 lower-case letters, digits, and inner dots or
 * dashes.
 */
export const SnapshotNameSchema = z
  .string()
  .regex(
    /^[a-z0-9](?:[a-z0-9.-]{0,61}[a-z0-9])?$/,
    'must be lower-case letters, digits, dots and dashes, with no dot or dash at either end, 63 characters at most',
  )

/**
 * The state of the etcd member that a snapshot was taken from, queried just before and just after the
 * transfer.
 */
const EtcdSnapshotInfoSchema = z.lazy(() =>
  z.strictObject({
    member: EtcdIdSchema.describe('the member that was copied'),
    revision: z
      .strictObject({ before: z.int().min(0), after: z.int().min(0) })
      .describe("etcd's revision, as the member reported it; the copy's own is one of these or in between"),
    leader: z
      .strictObject({ before: EtcdIdSchema.nullable(), after: EtcdIdSchema.nullable() })
      .describe("null: the member didn't know a leader"),
    members: z
      .array(z.string().max(300))
      .max(MAX_ETCD_MEMBERS)
      .readonly()
      .describe('names of the members at that time, learners included; empty: not reported'),
  }),
)

/**
 * The contents of a snapshot's meta.json. That file is written last, so a folder without it holds an
 * incomplete snapshot.
 */
export const SnapshotSchema = z.strictObject({
  name: SnapshotNameSchema,
  cluster: ClusterNameSchema,
  incarnation: z.int().min(1),
  datastore: DatastoreSchema,
  at: TimeSchema.describe("when it was taken, by the host's clock"),
  bytes: z.int().min(0),
  sha256: Sha256Schema,
  grade: z
    .enum(['consistent', 'degraded'])
    .describe(
      "degraded: on SQLite, the API wasn't responding when it was taken; on etcd, the member wasn't voting, was unhealthy, lagged behind the leader, or knew another leader afterwards",
    ),
  objects: z.int().min(0).describe('number of Kubernetes objects in it'),
  version: z.string().max(64).describe('the k3s version that wrote it; an older one must not read it'),
  token: z
    .string()
    .regex(/^[0-9a-f]{12}$/)
    .describe(
      'the first 12 hex digits of the SHA-256 of the server token file: shows which token can open it',
    ),
  etcd: EtcdSnapshotInfoSchema.exactOptional().describe('only for a snapshot of an etcd member'),
})
export type Snapshot = z.infer<typeof SnapshotSchema>

/** A snapshot as reported by its host. `opens` is true if the host's current server token can decrypt it. */
export const SnapshotFactSchema = z.strictObject({ ...SnapshotSchema.shape, opens: z.boolean() })
export type SnapshotFact = z.infer<typeof SnapshotFactSchema>

/**
 * A snapshot is restorable if it belongs to the cluster, is consistent, and can be decrypted with its host's
 * current token.
 */
export const isRestorableSnapshot = (
  snapshot: Pick<SnapshotFact, 'cluster' | 'opens' | 'grade'>,
  cluster: string,
): boolean => snapshot.cluster === cluster && snapshot.opens && snapshot.grade === 'consistent'

/** A host reports at most this many snapshots, keeping the newest. */
export const MAX_REPORTED_SNAPSHOTS = 64

/**
 * A snapshot as the planner sees it. `foreign` marks one that the host's token can't decrypt, which is listed
 * only so that its name isn't reused.
 */
type PlannerSnapshot = {
  readonly cluster: string
  readonly incarnation: number
  readonly sqlite?: true
  readonly foreign?: true
}
type SnapshotsByName = Readonly<Record<string, PlannerSnapshot>>

type IndexedSnapshot = Pick<SnapshotFact, 'name' | 'cluster' | 'incarnation' | 'datastore' | 'opens'>

/** Reduces a host's reported snapshots to the fields that planner rules read. */
export const indexSnapshotsByName = (all: readonly IndexedSnapshot[]): SnapshotsByName =>
  Object.fromEntries(
    all.map(({ name, cluster, incarnation, datastore, opens }) => [
      name,
      {
        cluster,
        incarnation,
        ...(datastore === 'sqlite' ? { sqlite: true as const } : {}),
        ...(opens ? {} : { foreign: true as const }),
      },
    ]),
  )
