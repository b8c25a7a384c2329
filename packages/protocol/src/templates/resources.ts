import * as z from 'zod'
import { NameSchema, TimeSchema } from '../base/ids.ts'
import { MessageSchema } from '../message.ts'
import { LabelsSchema } from '../resources/label-spec.ts'
import { PlanBodySchema } from '../resources/cluster.ts'
import { RolloutIdSchema } from '../rollouts/rollout.ts'
import { StrategyRequestSchema } from '../rollouts/strategy.ts'

/** Body of POST /templates/:name/rollouts. */
export const TemplateBodySchema = z.strictObject({
  template: z.string().max(1_000_000).describe("the template's YAML"),
  files: PlanBodySchema.shape.files,
  file: z.string().min(1).max(4096).describe('the name to use for it in messages'),
  upgrade: z.boolean().default(false).describe('resolve a k3s.version such as stable to its current release'),
  strategy: StrategyRequestSchema.optional(),
})
export type TemplateBody = z.infer<typeof TemplateBodySchema>

export const TemplateProgressSchema = z
  .strictObject({ id: RolloutIdSchema, planned: z.int(), total: z.int() })
  .meta({ id: 'TemplateProgress' })
export type TemplateProgress = z.infer<typeof TemplateProgressSchema>

const TemplateBoxSchema = z.strictObject({
  host: z.string(),
  cluster: z.string().nullable().describe("the cluster that it has or would get; null: its name isn't known"),
  state: z.enum(['current', 'behind', 'waiting']).describe('waiting: the host has no cluster yet'),
  revision: z.int().nullable().describe('the revision that its cluster was last given'),
  applied: z.int().nullable().optional().describe('the last revision that was fully applied to its cluster'),
  target: z.int().nullable().optional().describe('the revision that its cluster is approved to reach'),
  health: z.enum(['healthy', 'checking', 'unhealthy', 'offline']).nullable(),
  reason: MessageSchema.nullable().describe('why it is behind or waiting'),
})
export type TemplateBox = z.infer<typeof TemplateBoxSchema>

const TemplateConditionSchema = z.strictObject({
  type: z.enum(['ClustersCreated', 'ClustersCurrent']),
  status: z
    .enum(['True', 'False', 'Unknown'])
    .describe("False: a box needs a person; Unknown: a box isn't there yet"),
  hosts: z.array(z.string()),
  message: MessageSchema.nullable(),
})
export type TemplateCondition = z.infer<typeof TemplateConditionSchema>

export const TemplateSummarySchema = z
  .strictObject({
    name: NameSchema,
    revision: z.int().describe('the newest approved one'),
    revisionForNewHosts: z.int().nullable().describe('null: new hosts wait for the first rollout'),
    select: LabelsSchema,
    version: z.string().describe('the k3s release'),
    approvedBy: z.string(),
    approvedAt: TimeSchema,
    rollout: RolloutIdSchema.describe('its last rollout'),
    conditions: z.array(TemplateConditionSchema).optional(),
    counts: z.strictObject({
      current: z.int(),
      behind: z.int(),
      waiting: z.int(),
      unhealthy: z.int(),
      offline: z.int(),
    }),
  })
  .meta({ id: 'TemplateSummary' })
export type TemplateSummary = z.infer<typeof TemplateSummarySchema>

export const TemplateResponseSchema = TemplateSummarySchema.extend({
  text: z.string(),
  files: z.record(z.string(), z.string()),
  boxes: z.array(TemplateBoxSchema).describe('its clusters, and the free hosts that it selects'),
}).meta({ id: 'Template' })
export type TemplateResponse = z.infer<typeof TemplateResponseSchema>
