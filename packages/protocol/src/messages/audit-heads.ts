import * as z from 'zod'
import { TimeSchema } from '../ids.ts'

/** The newest line of the audit log at a moment of the coordinator's clock. */
export const AuditHeadSchema = z.strictObject({
  seq: z.int().min(1),
  digest: z.string().max(80),
  at: TimeSchema.describe('when it was the newest line'),
})
/** See {@link AuditHeadSchema}. */
export type AuditHead = z.infer<typeof AuditHeadSchema>

/** A host keeps the newest heads, and the first one of each day. */
export const HEADS_KEPT = { newest: 32, days: 365 } as const

/** The heads that a host keeps, oldest first. */
export const AuditHeadsSchema = z.array(AuditHeadSchema).max(HEADS_KEPT.newest + HEADS_KEPT.days)
