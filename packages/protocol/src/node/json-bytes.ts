import type * as z from 'zod'
import { parseStrictJson } from '../base/strict-json.ts'
import { fromUtf8, utf8 } from './bytes.ts'

/** A parsed value, or a short error reason that never echoes the input. */
export type JsonResult<T> = { ok: true; value: T } | { ok: false; reason: string }

/**
 * Encodes a value as UTF-8 JSON. These exact bytes are signed and stored, so a value is never serialised
 * twice. Truncated text can end in a lone surrogate, which the receiver would reject, so those are replaced
 * with U+FFFD.
 */
export const encodeJsonBytes = (value: unknown): Uint8Array => {
  const text = JSON.stringify(value)
  return utf8(LONE_SURROGATE_ESCAPE.test(text) ? JSON.stringify(value, wellFormedReplacer) : text)
}

/** JSON.stringify produces this kind of escape only for lone surrogates. */
const LONE_SURROGATE_ESCAPE = /\\ud[89a-f]/
const wellFormedReplacer = (_key: string, value: unknown): unknown =>
  typeof value === 'string' ? value.toWellFormed() : value

/** Reads strict JSON from UTF-8 bytes. */
export const parseJsonBytes = (bytes: Uint8Array): JsonResult<unknown> => {
  const text = fromUtf8(bytes)
  if (text === null) return { ok: false, reason: 'not UTF-8' }
  const parsed = parseStrictJson(text)
  return parsed.ok ? parsed : { ok: false, reason: `json ${parsed.reason} at ${String(parsed.at)}` }
}

/**
 * Parses strict JSON from UTF-8 bytes and validates it against a schema. A validation error names only the
 * path, not the value.
 */
export const parseJsonBytesAs = <T>(schema: z.ZodType<T>, bytes: Uint8Array): JsonResult<T> => {
  const read = parseJsonBytes(bytes)
  if (!read.ok) return read
  const checked = schema.safeParse(read.value)
  if (checked.success) return { ok: true, value: checked.data }
  return { ok: false, reason: `shape at ${checked.error.issues[0]?.path.join('.') ?? ''}` }
}
