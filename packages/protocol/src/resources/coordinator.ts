import * as z from 'zod'
import { TimeSchema } from '../base/ids.ts'
import { API_LEVEL } from '../api/level.ts'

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

const KnownLevelSchema = z.int().min(1).max(API_LEVEL)

/** Body of PUT /api-level. */
export const ApiLevelBodySchema = z.strictObject({ level: KnownLevelSchema })

/** Body of PUT /access/:id/api-level. */
export const TokenApiLevelBodySchema = z.strictObject({
  level: KnownLevelSchema.nullable().describe("null: the installation's default"),
})

/** The default API level of one token. */
export const TokenApiLevelSchema = z
  .strictObject({
    id: z.string(),
    name: z.string(),
    level: z.int().nullable().describe("null: the installation's default"),
  })
  .meta({ id: 'TokenApiLevel' })

/** The default API levels, for requests that don't specify one. */
export const ApiLevelsSchema = z
  .strictObject({
    newest: z.int().describe('the newest level that this coordinator has'),
    default: z.int(),
    tokens: z.array(TokenApiLevelSchema).describe('valid tokens that have a default of their own'),
  })
  .meta({ id: 'ApiLevels' })
export type ApiLevels = z.infer<typeof ApiLevelsSchema>
