import * as z from 'zod'
import { TimeSchema } from '../base/ids.ts'

/**
 * An audit checkpoint: the number and hash of the newest audit log entry at a given time on the coordinator's
 * clock.
 */
export const AuditCheckpointSchema = z.strictObject({
  seq: z.int().min(1),
  digest: z.string().max(80),
  at: TimeSchema.describe('when it was the newest line'),
})
export type AuditCheckpoint = z.infer<typeof AuditCheckpointSchema>

/** How many audit log checkpoints a host retains: the most recent ones, plus the first one of each day. */
export const AUDIT_CHECKPOINT_RETENTION = { newest: 32, days: 365 } as const

/** The audit log checkpoints that a host has stored, oldest first. */
export const AuditCheckpointsSchema = z
  .array(AuditCheckpointSchema)
  .max(AUDIT_CHECKPOINT_RETENTION.newest + AUDIT_CHECKPOINT_RETENTION.days)
