import * as z from 'zod'
import { TimeSchema } from '../ids.ts'

const cluster = z.string().nullable().describe("null for a task that doesn't run per cluster")

/** The status of a background task since the coordinator started. */
export const TaskResponseSchema = z.strictObject({
  name: z.string(),
  summary: z.string(),
  everyMs: z.int().describe('the interval between runs'),
  state: z.enum(['idle', 'running', 'held']).describe('held: off until a restored coordinator is confirmed'),
  lastRun: z.strictObject({ at: TimeSchema, durationMs: z.number() }).nullable(),
  lastError: z
    .strictObject({ at: TimeSchema, cluster, message: z.string() })
    .nullable()
    .describe('retained after the task has recovered'),
  failures: z
    .array(
      z.strictObject({
        cluster,
        message: z.string(),
        since: TimeSchema,
        count: z.int(),
        retryAt: TimeSchema,
      }),
    )
    .describe('its current failures, and when each is retried'),
})
export type TaskResponse = z.infer<typeof TaskResponseSchema>
