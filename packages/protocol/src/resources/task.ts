import * as z from 'zod'
import { TimeSchema } from '../ids.ts'

const cluster = z.string().nullable().describe("null for a task that doesn't run per cluster")

/** The status of a background task since the coordinator started. */
export const TaskResponseSchema = z.strictObject({
  name: z.string(),
  summary: z.string(),
  everyMs: z.int().describe('Its period'),
  state: z.enum(['idle', 'running', 'held']).describe('held: off until a restored coordinator is confirmed'),
  lastRun: z.strictObject({ at: TimeSchema, durationMs: z.number() }).nullable(),
  lastError: z
    .strictObject({ at: TimeSchema, cluster, message: z.string() })
    .nullable()
    .describe('Stays after the task has recovered'),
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
    .describe('Where it is failing now, and when it is retried there'),
})
export type TaskResponse = z.infer<typeof TaskResponseSchema>
