import * as z from 'zod'
import { NameSchema, type RequestId, TimeSchema } from '../base/ids.ts'
import { SnapshotFactSchema, SnapshotNameSchema } from '../backups/snapshot.ts'

/** A snapshot as the API returns it. It is stored on a host, as a backup on the coordinator, or both. */
export const SnapshotResponseSchema = z
  .strictObject({
    ...SnapshotFactSchema.shape,
    opens: z
      .boolean()
      .nullable()
      .describe('whether the token on the host can decrypt it; null: no host has it'),
    host: z.string().nullable().describe('the host that has it; null: only the backup exists'),
    copied: TimeSchema.nullable().describe(
      'when the coordinator stored its backup; null: there is no intact backup',
    ),
    earlierCluster: z
      .literal(true)
      .optional()
      .describe('it belongs to a deleted cluster whose name has been reused'),
    beforeEtcd: z
      .literal(true)
      .optional()
      .describe("it has SQLite data, which can't be restored since its cluster has moved to etcd"),
    damage: z.string().optional().describe("why its backup can't be read, if only a damaged backup is left"),
  })
  .meta({ id: 'Snapshot' })
export type SnapshotResponse = z.infer<typeof SnapshotResponseSchema>

/**
 * Body of POST …/restoration: the snapshot (null for the newest restorable one), and the lost servers not to
 * wait for.
 */
export const RestoreBodySchema = z.strictObject({
  snapshot: SnapshotNameSchema.nullable(),
  without: z.array(NameSchema).max(5000).default([]).describe('servers that are permanently lost'),
  onto: NameSchema.optional().describe(
    'a free host that becomes the only server, if all servers are permanently lost',
  ),
  withK3s: z
    .boolean()
    .default(false)
    .describe('true: also roll back to the k3s version that took the snapshot'),
})

/** Returns the name of the snapshot that a manual snapshot request creates. */
export const snapshotNameForRequest = (request: RequestId): string => `manual-${request.slice('req-'.length)}`

/** Response of DELETE …/copy: the snapshot's name. */
export const BackupDeletedSchema = z.strictObject({ deleted: z.string() })

/** One snapshot of a cluster, with all of its storage locations and whether it can be restored. */
export const RestorePointSchema = z
  .strictObject({
    name: SnapshotNameSchema,
    at: TimeSchema,
    askedBy: z.string().nullable().describe('null: a schedule or a run took it'),
    hosts: z.array(z.string()),
    copied: z.boolean(),
    objects: z.int(),
    bytes: z.int(),
    version: z.string(),
    degraded: z.boolean().describe('it can be restored only by name'),
    refused: z.string().nullable().describe("why a restore wouldn't accept it"),
    passedOver: z
      .string()
      .optional()
      .describe("why `restore --latest` doesn't choose it, other than its age"),
  })
  .meta({ id: 'RestorePoint' })
export type RestorePoint = z.infer<typeof RestorePointSchema>
