import * as z from 'zod'
import { ClusterNameSchema, NameSchema, RunIdSchema } from '../base/ids.ts'
import { claimOutcomeSchema } from '../volumes/claim-outcome.ts'

/** Body of POST …/clusters/:name/recovery. */
export const RecoveryBodySchema = z.strictObject({
  hosts: z.array(NameSchema).min(1).max(5000).describe('the permanently lost hosts'),
  with: z
    .array(NameSchema)
    .max(5000)
    .default([])
    .describe('the free hosts that take their places, servers first; a reinstalled host needs no mention'),
  shrink: z.literal(true).optional().describe('the cluster may go on with fewer servers'),
})

export const PlannedRecoverySchema = z.strictObject({
  hosts: z.array(z.string()).describe('the lost hosts'),
  claims: z.array(claimOutcomeSchema()).describe('the claims whose volumes are folders on one host'),
  isListed: z.boolean().describe("false: the lost hosts may have had further claims, which aren't known yet"),
  text: z.array(z.string()).readonly().describe('the planned outcomes, as sentences'),
})
export type PlannedRecovery = z.infer<typeof PlannedRecoverySchema>

export const ClusterRecoverySchema = PlannedRecoverySchema.extend({
  cluster: ClusterNameSchema,
  state: z.enum(['open', 'done', 'cancelled']).describe('done: each claim has a result'),
  run: RunIdSchema.describe("the cluster's newest run, which serves an open recovery"),
  failure: z
    .string()
    .optional()
    .describe('what keeps claims from their outcomes; the coordinator keeps trying'),
}).meta({ id: 'ClusterRecovery' })
export type ClusterRecovery = z.infer<typeof ClusterRecoverySchema>
