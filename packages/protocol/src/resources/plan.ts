import * as z from 'zod'
import { PlanIdSchema, Sha256Schema, TimeSchema } from '../base/ids.ts'
import { MessageSchema } from '../message.ts'
import { PlannedRecoverySchema } from './cluster-recovery.ts'
import { EffectSchema } from './effect.ts'
import { namespaceResultSchema } from '../volumes/namespace.ts'

const HostChangeSchema = z.strictObject({
  what: z.enum(['file', 'unit', 'link', 'route', 'rule', 'process', 'member', 'node']),
  name: z.string(),
  how: z.enum(['made', 'changed', 'removed']),
  diff: z.int().optional().describe("index into the plan's diffs.files; absent: there is no diff to show"),
})

export const DiffSchema = z
  .strictObject({
    name: z.string().describe("`spec`, `manifest of add-on NAME`, or a file's path on the host"),
    lines: z
      .array(z.string())
      .describe('each starts with + (added), - (removed) or a space (a parent key); secrets are hidden'),
    omitted: z.int().describe('number of further lines, which are left out to limit the size'),
  })
  .meta({ id: 'Diff' })
export type Diff = z.infer<typeof DiffSchema>

const PlanDiffsSchema = z.strictObject({
  spec: z
    .array(DiffSchema)
    .nullable()
    .describe(
      'against the approved spec that the plan was made from; empty: unchanged; null: the cluster is new',
    ),
  files: z.array(DiffSchema).describe('of files on hosts; steps with the same diff refer to one entry'),
})
/** What a plan changes in the spec and in files on hosts. */
export type PlanDiffs = z.infer<typeof PlanDiffsSchema>

/**
 * Something that Drover is waiting for, as the API returns it: the reason, the host names, the end condition
 * and the start time.
 */
export const WaitResponseSchema = z
  .strictObject({
    key: z.string(),
    reason: MessageSchema,
    on: z.array(z.string()),
    endsWhen: MessageSchema,
    limitMs: z.int(),
    atLimit: z.enum(['ask', 'fail']),
    since: TimeSchema.nullable(),
  })
  .meta({ id: 'Wait' })
export type WaitResponse = z.infer<typeof WaitResponseSchema>

export const FindingResponseSchema = z
  .strictObject({ level: z.enum(['fatal', 'asks', 'note']), said: MessageSchema, on: z.array(z.string()) })
  .meta({ id: 'Finding' })

/** Query of GET …/remedies. */
export const RemediesQuerySchema = z.strictObject({
  codes: z.string().max(4_000).describe('comma-separated finding codes'),
})

const PlannedActionSchema = z.strictObject({
  kind: z.string(),
  host: z.string(),
  class: z.enum(['observe', 'prepare', 'disrupt', 'membership', 'destroy']),
  does: MessageSchema,
  why: MessageSchema,
  touches: z.array(HostChangeSchema),
  waits: z.array(WaitResponseSchema),
  members: z.int(),
  voters: z.int(),
  tolerates: z.int(),
})

/** A stored plan: its steps in phases, with the reason for each. It is approved by its `hash`. */
export const PlanSchema = z
  .strictObject({
    id: PlanIdSchema,
    hash: Sha256Schema.describe('SHA-256 of the stored bytes'),
    cluster: z.string(),
    createdAt: TimeSchema,
    createdBy: z.string(),
    approvedAt: TimeSchema.nullable(),
    run: z.string().nullable(),
    quiet: z.boolean().describe('approving it would change nothing'),
    changesText: z
      .literal(true)
      .optional()
      .describe("it is quiet, but its spec has other comments or another layout than the cluster's"),
    effects: z
      .array(EffectSchema)
      .optional()
      .describe(
        'all that it changes or loses, the worst first; absent in plans that were made before 0.42.0',
      ),
    does: z.array(MessageSchema).optional().describe('the effects as phrases that follow "This plan"'),
    diffs: PlanDiffsSchema.optional().describe('absent in plans that were made before 0.4.0'),
    roles: z.array(
      z.strictObject({
        host: z.string(),
        role: z.enum(['server', 'agent']),
        ip: z.string(),
        iface: z.string(),
      }),
    ),
    why: z.array(MessageSchema),
    runnersUp: z.array(MessageSchema),
    phases: z.array(
      z.strictObject({ lines: z.array(PlannedActionSchema), waits: z.array(WaitResponseSchema) }),
    ),
    retries: z.int(),
    removesLearner: z
      .boolean()
      .describe(
        'a server that is lost before it becomes a voter may be removed from etcd, so that the next one can join',
      ),
    findings: z.array(FindingResponseSchema),
    recovery: PlannedRecoverySchema.optional().describe(
      'in the plan of a recovery: what happens to each claim',
    ),
    claimResults: PlannedRecoverySchema.shape.claims
      .optional()
      .describe('in the approved plan of a recovery: what has happened to each claim so far'),
    restored: namespaceResultSchema()
      .optional()
      .describe("once the run of a namespace's restore has read its objects back. Since 0.42.0"),
  })
  .meta({ id: 'Forecast' })
export type PlanResponse = z.infer<typeof PlanSchema>
