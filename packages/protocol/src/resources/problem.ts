import * as z from 'zod'
import { ErrorCodeSchema } from '../errors/index.ts'

/** A validation error at one location in a spec or request body. */
export const FieldErrorSchema = z.strictObject({
  path: z.string().describe('dotted path of the field; empty for the whole document'),
  line: z.int().nullable(),
  column: z.int().nullable(),
  value: z.string().max(200).nullable().describe('the value given, shortened'),
  reason: z.string(),
  nearest: z.string().nullable().describe('the nearest valid key'),
})
export type FieldError = z.infer<typeof FieldErrorSchema>

/** The body of every error response. */
export const ProblemSchema = z
  .strictObject({
    code: ErrorCodeSchema,
    message: z.string(),
    remedy: z.string(),
    requestId: z.string(),
    subject: z.string().exactOptional().describe('with copy.fetching, the name of the snapshot'),
    faults: z.array(FieldErrorSchema),
  })
  .meta({ id: 'Problem' })
export type Problem = z.infer<typeof ProblemSchema>
