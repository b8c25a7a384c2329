import type * as z from 'zod'

/** Parses JSON, returning null instead of throwing. */
export const parseJson = (text: string): unknown => {
  try {
    return JSON.parse(text)
  } catch {
    return null
  }
}

/** Parses JSON and validates it against a schema. Returns null if either fails. */
export const parseJsonAs = <T>(schema: z.ZodType<T>, text: string): T | null => {
  const read = schema.safeParse(parseJson(text))
  return read.success ? read.data : null
}
