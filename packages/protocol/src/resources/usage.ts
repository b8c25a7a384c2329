import * as z from 'zod'
import { ClusterNameSchema, NameSchema } from '../base/ids.ts'
import { ResourceUsageSchema } from '../wire-messages/to-coordinator.ts'
import { FleetQuerySchema, ListQuerySchema } from './list-query.ts'

/** Query of GET …/usage. */
export const UsageQuerySchema = ListQuerySchema.extend({
  cluster: ClusterNameSchema.optional().describe('only the hosts of this cluster'),
  host: NameSchema.optional().describe('only this host'),
  name: FleetQuerySchema.shape.name.describe(
    'only the hosts and the clusters with one of these names, separated by commas',
  ),
})

export const HostUsageSchema = z
  .strictObject({
    host: z.string(),
    cluster: z.string().nullable(),
    usage: ResourceUsageSchema.nullable().describe(
      "null: the host is unreachable, didn't respond in time, or has a Drover agent before 0.41.0",
    ),
  })
  .meta({ id: 'HostUsage' })
