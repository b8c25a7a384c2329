import type * as z from 'zod'
import { tryParseJson } from '@drover/protocol'

/** Parses JSON and validates it against a schema. Returns null if either fails. */
export const parseJsonAs = <T>(schema: z.ZodType<T>, text: string): T | null => {
  const read = schema.safeParse(tryParseJson(text))
  return read.success ? read.data : null
}
