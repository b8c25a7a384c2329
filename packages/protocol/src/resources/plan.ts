import * as z from 'zod'
import { PlanIdSchema, Sha256Schema, TimeSchema } from '../ids.ts'
import { MessageSchema } from '../message.ts'

const HostChangeSchema = z.strictObject({
  what: z.enum(['file', 'unit', 'link', 'route', 'rule', 'process', 'member', 'node']),
  name: z.string(),
  how: z.enum(['made', 'changed', 'removed']),
})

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
  })
  .meta({ id: 'Forecast' })
export type PlanResponse = z.infer<typeof PlanSchema>
