import * as z from 'zod'
import { PlanIdSchema, TimeSchema } from '../base/ids.ts'
import { MessageSchema } from '../message.ts'
import { RolloutStrategySchema } from './strategy.ts'

export const RolloutIdSchema = z.string().regex(/^ro-[a-z2-7]{16}$/)

const ROLLOUT_KINDS = ['apply', 'agent-update', 'reboot', 'auto-patch'] as const
export type RolloutKindName = (typeof ROLLOUT_KINDS)[number]

export const RolloutStateSchema = z
  .enum(['planned', 'running', 'paused', 'stopped', 'postponed', 'done', 'cancelled'])
  .describe('planned: not approved; stopped: an item has failed; postponed: only postponed items are left')
export type RolloutState = z.infer<typeof RolloutStateSchema>

export const ITEM_STATES = [
  'unchanged',
  'pending',
  'postponed',
  'starting',
  'running',
  'verifying',
  'watching',
  'done',
  'failed',
  'skipped',
] as const
export type RolloutItemState = (typeof ITEM_STATES)[number]

const RolloutItemSchema = z
  .strictObject({
    name: z.string(),
    cluster: z.string().nullable().describe('null: the item is a list of hosts that are in no cluster'),
    state: z
      .enum(ITEM_STATES)
      .describe('verifying: changed, and not yet found healthy; watching: healthy, until its wave ends'),
    wave: z.int().nullable().describe('counted from 1; null: its turn has not come'),
    isCanary: z.boolean(),
    message: MessageSchema.nullable().describe('why it waits, failed or was skipped'),
    plan: PlanIdSchema.nullable().describe('the plan that was shown for approval'),
    run: z.string().nullable(),
    startedAt: TimeSchema.nullable(),
    endedAt: TimeSchema.nullable(),
  })
  .meta({ id: 'RolloutItem' })
export type RolloutItemResponse = z.infer<typeof RolloutItemSchema>

const summaryFields = {
  id: RolloutIdSchema,
  kind: z.enum(ROLLOUT_KINDS),
  title: z.string(),
  state: RolloutStateSchema,
  message: MessageSchema.nullable().describe('why it has stopped, or who paused or cancelled it'),
  strategy: RolloutStrategySchema,
  wave: z.int().describe('the number of waves that have started, including the canary'),
  waitEndsAt: TimeSchema.nullable().describe('set during the waiting time after a wave'),
  counts: z.record(z.enum(ITEM_STATES), z.int()).describe('the number of items in each state'),
  createdBy: z.string(),
  createdAt: TimeSchema,
  approvedBy: z.string().nullable(),
  endedAt: TimeSchema.nullable(),
}

/** A rollout without its items. */
export const RolloutSummarySchema = z.strictObject(summaryFields).meta({ id: 'RolloutSummary' })
export type RolloutSummary = z.infer<typeof RolloutSummarySchema>

/** One change to many clusters: a canary first, then waves. */
export const RolloutSchema = z
  .strictObject({ ...summaryFields, items: z.array(RolloutItemSchema) })
  .meta({ id: 'Rollout' })
export type RolloutResponse = z.infer<typeof RolloutSchema>
