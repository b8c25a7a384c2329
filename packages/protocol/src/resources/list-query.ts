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

/** The response header that holds the `cursor` for the next page. The last page doesn't have this header. */
export const NEXT_CURSOR_HEADER = 'drover-next-cursor'
export const MAX_PAGE_SIZE = 1_000
export const HEALTH_FILTERS = ['healthy', 'unhealthy'] as const

/** The filter and paging parameters of a list that grows with the fleet. */
export const FleetQuerySchema = ListQuerySchema.extend({
  name: z
    .string()
    .max(4_096)
    .regex(/^[^,]+(?:,[^,]+)*$/, 'must be names, separated by commas')
    .optional()
    .describe('only those with one of these names, separated by commas'),
  health: z
    .enum(HEALTH_FILTERS)
    .optional()
    .describe('healthy: all its conditions are True; a host without a cluster is healthy while it is online'),
  pageSize: z
    .string()
    .regex(/^(?:[1-9]\d{0,2}|1000)$/, 'must be a whole number from 1 to 1000')
    .meta({ type: 'integer', minimum: 1, maximum: MAX_PAGE_SIZE })
    .optional()
    .describe(
      'at most this many, sorted by name; if more follow, the response has the header Drover-Next-Cursor',
    ),
  cursor: z
    .string()
    .max(512)
    .optional()
    .describe(
      "the previous page's header Drover-Next-Cursor; it is valid for 15 minutes, with the same filters",
    ),
})
export type FleetQuery = z.infer<typeof FleetQuerySchema>

export const HostsQuerySchema = FleetQuerySchema.extend({
  cluster: ClusterNameSchema.optional().describe('only the members of this cluster'),
  selector: z
    .string()
    .max(1_024)
    .optional()
    .describe("only those with these labels, in kubectl's syntax, such as zone=a,!gpu"),
})
export type HostsQuery = z.infer<typeof HostsQuerySchema>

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
