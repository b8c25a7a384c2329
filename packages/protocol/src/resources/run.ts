import * as z from 'zod'
import { PlanIdSchema, HostIdSchema, NameSchema, RunIdSchema, TimeSchema } from '../base/ids.ts'
import { MessageSchema } from '../message.ts'
import { WaitResponseSchema } from './plan.ts'

const OrderResponseSchema = z.strictObject({
  id: z.string(),
  kind: z.string(),
  host: z.string(),
  does: MessageSchema,
  attempt: z.int(),
  state: z.enum([
    'queued',
    'sent',
    'received',
    'checking',
    'applying',
    'verifying',
    'undoing',
    'done',
    'failed',
    'refused',
    'superseded',
    'abandoned',
  ]),
  detail: z.string(),
  code: z.string().nullable(),
  remedy: z.string().nullable(),
  evidence: z
    .string()
    .describe('for a failed step: what was run and its output, without secrets; otherwise empty'),
  notes: z
    .array(MessageSchema)
    .optional()
    .describe(
      'for a step that is done: what it leaves to the user, such as a Job that a restore has suspended',
    ),
  createdAt: TimeSchema,
  endedAt: TimeSchema.nullable(),
})
export type OrderResponse = z.infer<typeof OrderResponseSchema>

/** Asks the CLI to test which ports of a host it can reach. */
const DialRequestSchema = z.strictObject({
  id: z.string(),
  host: HostIdSchema,
  ip: z.string(),
  ports: z.array(z.int()),
})
export type PortProbeRequest = z.infer<typeof DialRequestSchema>

/**
 * The execution of a plan (a run) as the API returns it: its state, the steps sent to hosts so far, and what
 * it is waiting for.
 */
export const RunResponseSchema = z
  .strictObject({
    id: RunIdSchema,
    cluster: z.string(),
    forecast: PlanIdSchema,
    kind: z
      .string()
      .optional()
      .describe('`spec`, or the kind of the request that it serves, such as `shutdown`'),
    state: z.enum(['running', 'waiting', 'asking', 'failed', 'paused', 'cancelled', 'superseded', 'done']),
    said: MessageSchema.nullable(),
    continueWith: z
      .string()
      .optional()
      .describe('of a stopped run: the command that continues it, or what must come first'),
    back: MessageSchema.optional().describe(
      'if an upgrade has stopped halfway: how to roll back to the previous k3s version',
    ),
    left: z
      .array(z.string())
      .optional()
      .describe('hosts that were unreachable; they catch up when they reconnect'),
    approvedBy: z.string(),
    startedAt: TimeSchema,
    endedAt: TimeSchema.nullable(),
    planned: z.int().describe('number of steps in the plan'),
    orders: z.array(OrderResponseSchema),
    waits: z.array(WaitResponseSchema),
    dials: z
      .array(DialRequestSchema)
      .describe(
        'ports that the drover command following the run has to try, if nothing else can test the new firewall rules',
      ),
  })
  .meta({ id: 'Run' })
export type RunResponse = z.infer<typeof RunResponseSchema>

/** Query of POST …/retry. */
export const RetryQuerySchema = z.strictObject({
  forceDrain: NameSchema.optional().describe(
    "name of a host that can't be drained: in this run its pods are deleted, whatever their PodDisruptionBudgets say",
  ),
  skipWait: z
    .literal('true')
    .optional()
    .describe('go on without the workloads, or else the Longhorn volumes, that the run is waiting for'),
})
