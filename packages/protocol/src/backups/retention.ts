import * as z from 'zod'
import { ClusterNameSchema, NameSchema, TimeSchema } from '../base/ids.ts'
import { SnapshotNameSchema } from './snapshot.ts'
import { BackupIdSchema } from './manifest.ts'

const count = (meaning: string) => z.int().min(0).max(1000).optional().describe(meaning)

/** Which backups of a series are kept. A backup stays if any rule selects it. */
export const RetentionPolicySchema = z.strictObject({
  last: count('keep this many of the newest backups'),
  hourly: count('keep the newest backup of each of this many hours that have one'),
  daily: count('the same for days'),
  weekly: count('the same for weeks'),
  monthly: count('the same for months'),
})
export type RetentionPolicy = z.infer<typeof RetentionPolicySchema>

export const RETENTION_RULES = RetentionPolicySchema.keyof().options

/**
 * Why a backup is kept. The exceptions are `replaced` and `deleted`, which say why a backup is removed even
 * if a rule selects it.
 */
const RetentionReasonSchema = z.enum([
  ...RETENTION_RULES,
  'recent',
  'grace-period',
  'other-server',
  'requested',
  'misdated',
  'damaged',
  'unchecked',
  'restore',
  'fetched',
  'replaced',
  'deleted',
])
export type RetentionReason = z.infer<typeof RetentionReasonSchema>

export const RetentionEntrySchema = z
  .strictObject({
    target: NameSchema.nullable().describe("null: the coordinator's disk"),
    cluster: ClusterNameSchema.nullable().describe("null: a backup of the coordinator's own state"),
    earlierCluster: z.literal(true).exactOptional().describe('it belongs to a deleted cluster of this name'),
    snapshot: SnapshotNameSchema.nullable(),
    id: BackupIdSchema.nullable().describe('null: it is in the format of Drover 0.4 or earlier'),
    at: TimeSchema,
    bytes: z.int().min(0),
    action: z
      .enum(['keep', 'remove', 'removed', 'locked'])
      .describe('remove: it is still to be removed; locked: object lock delays that'),
    reasons: z.array(RetentionReasonSchema).readonly().describe('empty: no rule selects it'),
    error: z.string().exactOptional().describe("why it couldn't be removed"),
  })
  .meta({ id: 'RetentionEntry' })
export type RetentionEntry = z.infer<typeof RetentionEntrySchema>

export const BackupFetchSchema = z
  .strictObject({
    cluster: ClusterNameSchema,
    snapshot: SnapshotNameSchema,
    state: z.enum(['queued', 'running', 'done', 'failed']),
    from: z.string().nullable().describe('the target or host that is or was last read'),
    bytes: z.int().min(0),
    receivedBytes: z.int().min(0),
    error: z.string().nullable().describe('why the last attempt failed'),
  })
  .meta({ id: 'BackupFetch' })
export type BackupFetchResponse = z.infer<typeof BackupFetchSchema>
