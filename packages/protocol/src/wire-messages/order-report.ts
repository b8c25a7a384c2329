import * as z from 'zod'
import { ErrorCodeSchema } from '../errors/index.ts'
import { OrderIdSchema } from '../base/ids.ts'
import { JsonSchema } from '../base/json.ts'

const commonReportFields = { order: OrderIdSchema, attempt: z.int().min(1) }
const detail = z.string().max(2000)

/**
 * A Drover agent's status report for a step that it was sent, resent until it is acknowledged. `done`,
 * `failed` and `refused` are final.
 */
export const OrderReportSchema = z.discriminatedUnion('state', [
  z.strictObject({ ...commonReportFields, state: z.literal('received') }),
  z.strictObject({
    ...commonReportFields,
    state: z.literal('progress'),
    phase: z.enum(['checking', 'applying', 'verifying', 'undoing']),
    detail,
    elapsedMs: z.int(),
  }),
  z.strictObject({
    ...commonReportFields,
    state: z.literal('done'),
    result: JsonSchema,
    recovered: z.boolean(),
    elapsedMs: z.int(),
  }),
  z.strictObject({
    ...commonReportFields,
    state: z.literal('failed'),
    code: ErrorCodeSchema,
    message: detail,
    evidence: z.string().max(8000).describe('what was run and what came back, secrets masked'),
    undone: z.enum(['nothing-to-undo', 'undone', 'undo-failed', 'irreversible']),
    elapsedMs: z.int(),
  }),
  z.strictObject({
    ...commonReportFields,
    state: z.literal('refused'),
    code: ErrorCodeSchema,
    message: detail,
  }),
])
export type OrderReport = z.infer<typeof OrderReportSchema>
