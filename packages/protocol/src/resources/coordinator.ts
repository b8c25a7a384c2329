import * as z from 'zod'
import { TimeSchema } from '../base/ids.ts'

export const CoordinatorIdSchema = z.string().regex(/^[0-9a-f]{8}$/)

/** One of the coordinators that share a PostgreSQL database. */
export const CoordinatorResponseSchema = z.strictObject({
  id: CoordinatorIdSchema.describe('derived from its URLs'),
  name: z.string().describe("its machine's host name"),
  state: z.enum(['active', 'standby', 'offline']),
  urls: z.array(z.string()),
  version: z.string(),
  lastSeenAt: TimeSchema,
  pendingFiles: z.int().describe('the number of shared files that it has yet to copy'),
  problem: z.string().nullable().describe("why it can't copy a shared file"),
})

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
