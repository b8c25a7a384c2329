import * as z from 'zod'

/** Any JSON value. Numbers on the wire must be integers. */
export type Json = null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json }

export const JsonSchema: z.ZodType<Json> = z.json() as z.ZodType<Json>

/**
 * Serialises JSON with sorted keys and no whitespace, so that equal values give equal text (RFC 8785 for
 * integers and strings).
 */
export const canonicalJson = (value: Json): string => {
  if (Array.isArray(value)) return `[${value.map(canonicalJson).join(',')}]`
  if (value === null || typeof value !== 'object') return JSON.stringify(value)
  const fields = value as { readonly [key: string]: Json }
  let text = ''
  for (const key of Object.keys(fields).toSorted()) {
    const field = fields[key]
    if (field !== undefined) text += `${text === '' ? '' : ','}${JSON.stringify(key)}:${canonicalJson(field)}`
  }
  return `{${text}}`
}

/** Compares two values as JSON, in which the order of keys doesn't count. Undefined equals null. */
export const isSameJson = (a: unknown, b: unknown): boolean =>
  canonicalJson((a ?? null) as Json) === canonicalJson((b ?? null) as Json)

/** True for a JSON object, as opposed to a list or a scalar. */
export const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

type Primitive = string | number | boolean | null | undefined

/** A deeply readonly JSON value. */
export type DeepReadonly<T> = T extends Primitive
  ? T
  : T extends readonly (infer E)[]
    ? readonly DeepReadonly<E>[]
    : { readonly [K in keyof T]: DeepReadonly<T[K]> }

/** Returns null for invalid JSON. */
export const tryParseJson = (text: string): unknown => {
  try {
    return JSON.parse(text)
  } catch {
    return null
  }
}
