import * as z from 'zod'
import { listedWorkloadSchema } from '../facts/applications.ts'

const WorkloadSchema = listedWorkloadSchema().extend({
  reason: z.string().nullable().describe('the cause of a lasting problem, in CamelCase'),
  problem: z.string().nullable(),
  nextStep: z.string().nullable(),
})

export const ClusterWorkloadsSchema = z
  .strictObject({
    cluster: z.string(),
    items: z
      .array(WorkloadSchema)
      .describe(
        'problems first; other kinds than Deployments, StatefulSets, DaemonSets and claims are listed only if they have one',
      ),
    omitted: z.int().min(0),
    error: z.string().nullable().describe('why only the last known problems are listed'),
  })
  .meta({ id: 'ClusterWorkloads' })
export type ClusterWorkloads = z.infer<typeof ClusterWorkloadsSchema>
