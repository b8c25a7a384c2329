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
    items: z.array(WorkloadSchema).describe('problems first; an Ingress is listed only if it has one'),
    omitted: z.int().min(0),
    error: z.string().nullable().describe('why only the last known problems are listed'),
  })
  .meta({ id: 'ClusterWorkloads' })
export type ClusterWorkloads = z.infer<typeof ClusterWorkloadsSchema>
