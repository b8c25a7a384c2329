import * as z from 'zod'
import { ClusterNameSchema, RunIdSchema } from '../base/ids.ts'

/** The query that all list routes accept: the maximum number of items. */
export const ListQuerySchema = z.strictObject({
  limit: z
    .string()
    .regex(/^[1-9]\d{0,5}$/, 'must be a whole number from 1 to 999999')
    .meta({ type: 'integer', minimum: 1, maximum: 999_999 })
    .optional()
    .describe('at most this many, from the beginning of the list'),
})

/**
 * Query for listing runs (plan executions). The list covers a year, so it supports paging and filtering by
 * cluster.
 */
export const RunsQuerySchema = ListQuerySchema.extend({
  cluster: ClusterNameSchema.optional().describe('only runs of this cluster'),
  before: RunIdSchema.optional().describe(
    'only runs older than this one; pass the last run of the previous page',
  ),
})
