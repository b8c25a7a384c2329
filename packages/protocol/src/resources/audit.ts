import * as z from 'zod'
import { ClusterNameSchema, NameSchema, TimeSchema } from '../base/ids.ts'
import { AuditCheckpointsSchema } from '../wire-messages/audit-heads.ts'
import { EventSeqSchema } from './event.ts'
import { ListQuerySchema } from './list-query.ts'
import { canonicalJson } from '../base/json.ts'
import { textDigest } from '../text/text-digest.ts'

/** One audit log entry. Each request has two: one written before it is executed, and one with its outcome. */
export const AuditEntrySchema = z
  .strictObject({
    seq: z.int(),
    at: TimeSchema,
    who: z.string(),
    token: z.string().describe("the token's ID"),
    via: z.enum(['api', 'page']),
    from: z.string(),
    what: z.string().describe('the name of the route, such as forecast.approve'),
    on: z.string().describe('the target: the path parameters, or the name in the body'),
    cluster: z.string().nullable(),
    plan: z.string().nullable(),
    hash: z.string().nullable().describe("the plan's hash"),
    outcome: z.enum(['asked', 'done', 'refused']),
    of: z
      .int()
      .nullable()
      .describe('the entry that recorded the request; null: this entry, or refused before it was recorded'),
    why: z.string().nullable().describe('why it was refused'),
    before: z.string().describe('the digest of the previous entry; empty for the first'),
    digest: z.string().describe('SHA-256 of all other fields, as JSON with sorted keys and no spaces'),
  })
  .meta({ id: 'AuditEntry' })
export type AuditEntry = z.infer<typeof AuditEntrySchema>

/** The audit log checkpoints (number and hash of the newest entry) that a host has received since it enrolled. */
export const HostAuditCheckpointsSchema = z
  .strictObject({
    host: z.string(),
    heads: AuditCheckpointsSchema.nullable().describe("null: the host didn't respond"),
  })
  .meta({ id: 'AuditWitness' })
export type HostAuditCheckpoints = z.infer<typeof HostAuditCheckpointsSchema>

/** Query of GET …/audit. */
export const AuditQuerySchema = ListQuerySchema.extend({
  after: EventSeqSchema.meta({ type: 'integer', format: 'int64' })
    .optional()
    .describe('only after this `seq`'),
  since: EventSeqSchema.meta({ type: 'integer', format: 'int64' })
    .optional()
    .describe('only from this time on'),
})

/** Query of GET …/log. */
export const ActivityLogQuerySchema = z.strictObject({
  before: z
    .string()
    .regex(/^\d{1,15}-\d{1,15}$/)
    .optional()
    .describe('the `earlier` value of the previous page'),
  by: z.enum(['people', 'drover']).optional(),
  cluster: ClusterNameSchema.optional(),
  host: NameSchema.optional(),
})

/** A page of up to 100 actions by users and by Drover, newest first. */
export const ActivityLogSchema = z
  .strictObject({
    entries: z.array(
      z.strictObject({
        id: z.string(),
        at: TimeSchema,
        who: z.string().nullable().describe('null: Drover'),
        from: z.string().nullable(),
        text: z.string(),
        cluster: z.string().nullable(),
        forecast: z.string().nullable(),
        does: z.string().optional().describe('for an approval, what the plan does, such as "adds 2 servers"'),
        refused: z.string().nullable().describe('why'),
      }),
    ),
    earlier: z.string().nullable(),
  })
  .meta({ id: 'Log' })
export type ActivityLogEntry = z.infer<typeof ActivityLogSchema>['entries'][number]

/**
 * How long audit log entries are kept. The newest entry older than this is kept too, as proof that nothing
 * more recent was deleted.
 */
export const AUDIT_RETENTION_DAYS = 365

/** Hashes an audit entry. Each entry includes its predecessor's hash, which chains it to all earlier entries. */
export const hashAuditEntry = (entry: Omit<AuditEntry, 'digest'>): string => textDigest(canonicalJson(entry))

/**
 * Checks an audit entry against its predecessor, or on its own if `last` is null. Returns the problem, or
 * null if the chain is intact.
 */
export const findAuditChainBreak = (
  last: AuditEntry | null,
  { digest, ...entry }: AuditEntry,
): string | null => {
  const { seq, before } = entry
  if (hashAuditEntry(entry) !== digest) return `line ${String(seq)} has been changed`
  if (last === null) return null
  if (seq !== last.seq + 1) return `line ${String(last.seq)} is followed by line ${String(seq)}`
  return before === last.digest
    ? null
    : `line ${String(last.seq)} isn't the one that line ${String(seq)} followed`
}
