import * as z from 'zod'
import { ClusterNameSchema, PlanIdSchema, TimeSchema } from '../base/ids.ts'
import { MessageSchema } from '../message.ts'
import { ListQuerySchema } from './list-query.ts'
import { RunResponseSchema } from './run.ts'

const ClusterShapeSchema = z.strictObject({
  servers: z.array(z.string()),
  agents: z.array(z.string()),
  datastore: z.enum(['sqlite', 'etcd']),
  version: z.string(),
  tolerates: z.int(),
})
/** A cluster's servers, agents, datastore and version, before or after a plan. */
export type ClusterShape = z.infer<typeof ClusterShapeSchema>

/** A summary of a plan and its outcome, without the individual steps. */
export const PlanOutlineSchema = z
  .strictObject({
    id: PlanIdSchema,
    cluster: z.string(),
    createdAt: TimeSchema,
    createdBy: z.string(),
    state: z
      .enum(['waiting', 'approved', 'discarded', 'overtaken'])
      .describe('overtaken: there is a newer plan'),
    dryRun: z
      .boolean()
      .optional()
      .describe("true: it can be approved by its ID, but isn't reported as waiting for approval"),
    does: z.array(MessageSchema),
    before: ClusterShapeSchema.nullable().describe(
      "null: the cluster didn't exist, or this is no longer known",
    ),
    after: ClusterShapeSchema.nullable().describe('null: the plan deletes the cluster'),
    steps: z.int(),
    right: z.enum(['operate', 'admin']).describe('what its approval requires'),
    isFinal: z.boolean().describe("it restores or deletes the cluster's data"),
    hasSpec: z.boolean().describe('the original text of its spec is stored'),
    run: z
      .strictObject({
        id: z.string(),
        state: RunResponseSchema.shape.state,
        approvedBy: z.string(),
        startedAt: TimeSchema,
        endedAt: TimeSchema.nullable(),
      })
      .nullable(),
  })
  .meta({ id: 'Outline' })
export type PlanOutline = z.infer<typeof PlanOutlineSchema>

/** Query of GET …/forecasts. */
export const PlanOutlinesQuerySchema = ListQuerySchema.extend({
  cluster: ClusterNameSchema.optional().describe('only plans of this cluster'),
  approved: z.enum(['yes']).optional().describe('only those that were approved'),
})

/** A spec's text and the files that it refers to, so that a new plan can be made from it. */
export const SpecTextSchema = z
  .strictObject({
    text: z.string(),
    files: z.record(z.string(), z.string()),
    isOriginal: z
      .boolean()
      .describe("true: the user's text, with Drover's later changes; false: generated, without comments"),
    revision: z
      .string()
      .optional()
      .describe(
        "an opaque value to send as `base` when you plan a change of this text. An unapproved plan's spec has the revision that it started from",
      ),
  })
  .meta({ id: 'SpecText' })
export type SpecText = z.infer<typeof SpecTextSchema>
