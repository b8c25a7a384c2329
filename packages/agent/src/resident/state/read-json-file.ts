import type * as z from 'zod'
import { parseStrictJson, STRICT_JSON_LIMITS } from '@drover/protocol'
import { findClosestMatch } from '../../core/closest-match.ts'
import { type TrustedFileRules, readTrustedFile } from './read-trusted-file.ts'
import { StateFileError } from './state-file-error.ts'

/**
 * Reads a trusted file as strict JSON and validates it against a schema. Throws StateFileError with the line
 * or key path and the reason.
 */
export const readJsonFile = <T>(
  path: string,
  schema: z.ZodObject & z.ZodType<T>,
  rules: TrustedFileRules,
): T => {
  const text = readTrustedFile(path, rules)
  const parsed = parseStrictJson(text, STRICT_JSON_LIMITS)
  if (!parsed.ok)
    throw new StateFileError(
      path,
      `line ${String(lineOf(text, parsed.at))}: ${PARSE_ERROR_MESSAGES[parsed.reason] ?? parsed.reason}`,
    )
  const checked = schema.safeParse(parsed.value)
  if (checked.success) return checked.data
  throw new StateFileError(path, issueOf(checked.error.issues[0], Object.keys(schema.shape)))
}

const PARSE_ERROR_MESSAGES: Readonly<Record<string, string>> = {
  syntax: "isn't valid JSON from here on",
  'byte-order-mark': 'starts with a byte order mark',
  'duplicate-key': 'a key is used twice',
  'forbidden-key': "a key that isn't allowed in any file",
}

const issueOf = (issue: z.core.$ZodIssue | undefined, validKeys: readonly string[]): string => {
  if (issue?.code === 'unrecognized_keys') return unknownKey(issue.keys[0] ?? '', validKeys)
  return `${issue?.path.join('.') ?? ''}: ${issue?.message ?? 'is wrong'}`
}

const lineOf = (text: string, at: number): number => text.slice(0, at).split('\n').length

const unknownKey = (key: string, validKeys: readonly string[]): string => {
  const near = findClosestMatch(key, validKeys)
  return `unknown key "${key.slice(0, 64)}"${near === null ? `; the valid keys are ${validKeys.join(', ')}` : `; did you mean "${near}"?`}`
}
