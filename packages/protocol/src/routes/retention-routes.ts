import * as z from 'zod'
import { BackupFetchSchema, RetentionEntrySchema } from '../backups/retention.ts'
import { ClusterNameSchema, NameSchema } from '../base/ids.ts'
import { ListQuerySchema } from '../resources/list-query.ts'
import type { Routes } from './route.ts'

const target = NameSchema.optional().describe("only this target; default: all, and the coordinator's disk")
const count = z
  .string()
  .regex(/^(?:\d{1,3}|1000)$/, 'must be a whole number from 0 to 1000')
  .meta({ type: 'integer', minimum: 0, maximum: 1000 })
  .optional()
  .describe('preview this count instead of the configured one')

const PRUNING = {
  method: 'POST',
  right: 'admin',
  rate: 'plan',
  body: z.strictObject({
    target,
    endGracePeriod: z
      .literal(true)
      .optional()
      .describe(
        'also delete the snapshot and volume backups that stay only because the spec has changed lately',
      ),
  }),
  response: z.array(RetentionEntrySchema),
  returns: 'The backups, and what happened to each; what takes too long is removed in the background',
  errors: ['resource.unknown', 'resource.conflict'],
} as const

/** The routes for pruning backups, and for fetching them back from targets and hosts. */
export const RETENTION_ROUTES = {
  'retention.list': {
    method: 'GET',
    path: '/api/v1/retention',
    right: 'read',
    about: 'snapshot',
    summary: 'List which backups are kept and why, and which would be pruned',
    query: ListQuerySchema.extend({
      cluster: ClusterNameSchema.optional().describe('only backups of this cluster'),
      target,
      last: count,
      hourly: count,
      daily: count,
      weekly: count,
      monthly: count,
    }),
    response: z.array(RetentionEntrySchema),
    returns: 'The backups by location and cluster, newest first',
    errors: ['resource.unknown', 'resource.conflict'],
  },
  'retention.prune': {
    ...PRUNING,
    path: '/api/v1/pruning',
    about: 'site',
    summary: 'Prune the backups of all clusters and of the coordinator now',
  },
  'retention.prune-cluster': {
    ...PRUNING,
    path: '/api/v1/clusters/:name/pruning',
    about: 'cluster',
    summary: "Prune a cluster's backups now",
    params: { name: ClusterNameSchema },
  },
  'retention.fetches': {
    method: 'GET',
    path: '/api/v1/backup-fetches',
    right: 'read',
    about: 'snapshot',
    summary:
      'List the backups that the coordinator is fetching from targets and hosts, or did in the last day',
    query: ListQuerySchema,
    response: z.array(BackupFetchSchema),
    returns: 'The fetches',
  },
} as const satisfies Routes
