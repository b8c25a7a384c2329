import * as z from 'zod'
import { RolloutStrategySchema } from '@drover/protocol/rollouts'
import type { RolloutHeader, RolloutItem } from '../../core/rollouts/rollout.ts'
import { lenientSchemaOf } from './lenient-schema.ts'
import { StoredMessageSchema, storedObjectSchema, StringListSchema } from './schema-helpers.ts'

const text = z.string()
const number = z.number()
const textOrNull = text.nullable()
const numberOrNull = number.nullable()

export const STORED_ROLLOUT = storedObjectSchema<RolloutHeader>({
  id: text,
  kind: text,
  title: text,
  params: z.unknown(),
  strategy: lenientSchemaOf(RolloutStrategySchema, 'required'),
  state: text,
  message: StoredMessageSchema.nullable(),
  adminOnly: textOrNull,
  scope: textOrNull,
  awaitsBoxes: z.boolean().optional(),
  wave: number,
  waitEndsAt: numberOrNull,
  postponedAt: numberOrNull,
  createdBy: text,
  createdAt: number,
  approvedBy: textOrNull,
  approvedAt: numberOrNull,
  endedAt: numberOrNull,
})

export const STORED_ROLLOUT_ITEM = storedObjectSchema<RolloutItem>({
  name: text,
  cluster: textOrNull,
  uid: textOrNull,
  hosts: StringListSchema,
  params: z.unknown(),
  plan: textOrNull,
  state: text,
  wave: numberOrNull,
  isCanary: z.boolean(),
  attempt: number,
  baseline: StringListSchema.nullable(),
  faultAt: number.optional(),
  run: textOrNull,
  message: StoredMessageSchema.nullable(),
  startedAt: numberOrNull,
  endedAt: numberOrNull,
})
