import * as z from 'zod'
import { ClusterNameSchema, NameSchema, PlanIdSchema, Sha256Schema } from '../base/ids.ts'
import { MessageSchema } from '../message.ts'
import { PlanBodySchema } from '../resources/cluster.ts'
import { DiffSchema } from '../resources/plan.ts'
import { RolloutIdSchema, RolloutStateSchema } from './rollout.ts'
import { MAX_ROLLOUT_ITEMS, RolloutStrategySchema, StrategyRequestSchema } from './strategy.ts'

/** The limits of one request that adds specs to a rollout. The largest allowed spec fits into one request. */
export const SPEC_BATCH = { maxSpecs: 25, maxBytes: 4_194_304 } as const

/** Body of POST /rollouts. */
export const NewRolloutSchema = z.strictObject({
  source: z.string().min(1).max(200).describe("where the specs come from, for the rollout's title"),
  specs: z.int().min(1).max(MAX_ROLLOUT_ITEMS).describe('the number of specs that will be added'),
  upgrade: z.boolean().default(false).describe('resolve a k3s.version such as stable to its current release'),
  strategy: StrategyRequestSchema.optional(),
})
export type NewRollout = z.infer<typeof NewRolloutSchema>

const RolloutSpecSchema = z.strictObject({
  cluster: ClusterNameSchema,
  file: z.string().min(1).max(4096).describe('the name to use for it in messages'),
  spec: z.string().max(1_000_000),
  files: PlanBodySchema.shape.files,
})
export type RolloutSpec = z.infer<typeof RolloutSpecSchema>

/** Body of POST …/specs. */
export const RolloutSpecsSchema = z.strictObject({
  specs: z.array(RolloutSpecSchema).min(1).max(SPEC_BATCH.maxSpecs),
})

/** Body of POST …/resume. */
export const ResumeRolloutSchema = z.strictObject({
  skip: z
    .array(z.string().max(200))
    .max(MAX_ROLLOUT_ITEMS)
    .default([])
    .describe('items to leave as they are'),
})

/** Body of POST …/skip. */
export const SkipItemsSchema = z.strictObject({
  names: z.array(z.string().max(200)).min(1).max(MAX_ROLLOUT_ITEMS),
})

const remark = z.strictObject({ cluster: NameSchema, text: z.string() })

const ChangeGroupSchema = z.strictObject({
  clusters: z.array(NameSchema),
  does: z.array(MessageSchema).describe('the change, as the plan of the first cluster describes it'),
  diff: z.array(DiffSchema).nullable().describe('of the spec; null: the clusters are new'),
  steps: z.int(),
  disruptedHosts: z.int().describe('the number of hosts on which k3s is restarted or stopped'),
})
export type ChangeGroup = z.infer<typeof ChangeGroupSchema>

/** What a rollout of specs would do. It is approved by its `hash`. */
export const RolloutPlanSchema = z
  .strictObject({
    id: RolloutIdSchema,
    hash: Sha256Schema.describe("covers the strategy and each cluster's plan"),
    state: RolloutStateSchema,
    quiet: z.boolean().describe('approving it would change nothing'),
    strategy: RolloutStrategySchema,
    groups: z.array(ChangeGroupSchema).describe('clusters with the same change, the largest group first'),
    clusters: z.array(z.strictObject({ name: NameSchema, file: z.string(), plan: PlanIdSchema.nullable() })),
    unchanged: z.array(NameSchema),
    canary: z.array(NameSchema).describe('the clusters that would go first now'),
    postponed: z
      .array(remark)
      .describe('clusters that are offline, and were planned from their last reports'),
    unhealthy: z.array(remark).describe('clusters that were unhealthy when they were planned'),
    waiting: z.array(remark).describe('clusters that wait for their maintenance window or for a run'),
    destructive: z.array(remark).describe('steps that remove a host or delete data'),
    inputs: z
      .array(remark)
      .optional()
      .describe("the labels and secrets of a template's boxes that are new or have changed"),
    adminOnly: z.array(remark).describe('changes that only an admin may approve'),
    warnings: z.array(remark.extend({ code: z.string() })),
    replaces: z
      .array(
        z.strictObject({ id: RolloutIdSchema, state: RolloutStateSchema, clusters: z.array(NameSchema) }),
      )
      .describe('earlier rollouts that will no longer change these clusters'),
    template: z
      .strictObject({
        name: z.string(),
        revision: z.int(),
        isNew: z.boolean().describe('approving it stores this revision'),
        select: z.record(z.string(), z.string()),
        leftOut: z
          .array(z.strictObject({ host: z.string(), text: z.string() }))
          .describe("hosts that it doesn't change"),
      })
      .optional()
      .describe('set if the specs were rendered from a template'),
    errors: z
      .array(z.strictObject({ file: z.string().nullable(), line: z.int().nullable(), text: z.string() }))
      .describe("it can't be approved while there are any"),
  })
  .meta({ id: 'RolloutPlan' })
export type RolloutPlan = z.infer<typeof RolloutPlanSchema>
