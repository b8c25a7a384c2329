import {
  closeSync,
  constants,
  existsSync,
  fstatSync,
  openSync,
  readSync,
  renameSync,
  type Stats,
  statSync,
} from 'node:fs'
import { dirname } from 'node:path'
import process from 'node:process'
import type * as z from 'zod'
import { parseStrictJson, STRICT_JSON_LIMITS } from '@drover/protocol'
import { fromUtf8 } from '@drover/protocol/node'
import { findClosestMatch } from '../../core/text.ts'

/**
 * Thrown for an invalid config or state file, with its path and the reason. The reader never repairs or
 * rewrites the file.
 */
export class StateFileError extends Error {
  override readonly name = 'StateFileError'
  readonly file: string
  readonly reason: string
  /** `missing` distinguishes a file that doesn't exist from an invalid one. */
  readonly missing: boolean
  constructor(file: string, reason: string, missing = false) {
    super(`${file}: ${reason}`)
    this.file = file
    this.reason = reason
    this.missing = missing
  }
}

/** The file's max size in bytes, and whether it holds a secret, in which case only its owner may read it. */
type TrustedFileRules = { readonly maxBytes: number; readonly secret: boolean }

/**
 * Reads a text file that only root or the agent's user can have written: a regular file with one hard link,
 * not writable by others, in a directory where others can't replace it. Throws StateFileError otherwise.
 */
export const readTrustedFile = (path: string, rules: TrustedFileRules): string => {
  const file = openNoFollow(path)
  try {
    const fault = fileFault(fstatSync(file), rules) ?? folderFault(path)
    if (fault !== null) throw new StateFileError(path, fault)
    return decodeTrustedText(path, readUpTo(file, rules.maxBytes + 1), rules)
  } finally {
    closeSync(file)
  }
}

/** Opens a file without following a symlink or blocking on a FIFO. */
const openNoFollow = (path: string): number => {
  try {
    return openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK)
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? String(error.code) : 'unknown error'
    if (code === 'ENOENT') throw new StateFileError(path, 'is missing', true)
    throw new StateFileError(path, code === 'ELOOP' ? 'is a symbolic link' : `can't be opened (${code})`)
  }
}

const fileFault = (stats: Stats, rules: TrustedFileRules): string | null => {
  if (!stats.isFile()) return stats.isDirectory() ? 'is a folder' : "isn't a regular file"
  if (stats.nlink > 1) return `has ${String(stats.nlink)} hard links`
  if (!hasTrustedOwner(stats)) return `belongs to user ${String(stats.uid)} instead of root`
  const mode = (stats.mode & 0o777).toString(8).padStart(4, '0')
  if ((stats.mode & (rules.secret ? 0o077 : 0o022)) !== 0)
    return `has mode ${mode}; it must be ${rules.secret ? '0600' : '0644'} or stricter`
  if (stats.size === 0) return 'is empty'
  return stats.size > rules.maxBytes
    ? `has ${String(stats.size)} bytes; the limit is ${String(rules.maxBytes)}`
    : null
}

const folderFault = (path: string): string | null => {
  const stats = statSync(dirname(path))
  if (!hasTrustedOwner(stats)) return `is in a folder that belongs to user ${String(stats.uid)}`
  const sticky = (stats.mode & 0o1000) !== 0
  return (stats.mode & 0o022) !== 0 && !sticky ? 'is in a folder that others can write to' : null
}

const hasTrustedOwner = (stats: Stats): boolean => stats.uid === 0 || stats.uid === process.geteuid?.()

const readUpTo = (file: number, max: number): Uint8Array => {
  const bytes = Buffer.alloc(max)
  let length = 0
  for (let read = -1; read !== 0 && length < max; length += read)
    read = readSync(file, bytes, length, max - length, null)
  return bytes.subarray(0, length)
}

const decodeTrustedText = (path: string, bytes: Uint8Array, rules: TrustedFileRules): string => {
  if (bytes.length > rules.maxBytes) throw new StateFileError(path, 'grew while it was being read')
  const text = fromUtf8(bytes)
  if (text === null) throw new StateFileError(path, "isn't UTF-8")
  if (text.includes('\0')) throw new StateFileError(path, 'contains binary data')
  if (text.includes('\r'))
    throw new StateFileError(path, 'has carriage returns; lines must end with a line feed only')
  return text
}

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

const quarantinePathOf = (path: string): string => `${path}.damaged`

/** True if a corrupt state file was renamed to `.damaged` and has not been replaced yet. */
export const isQuarantined = (path: string): boolean =>
  !existsSync(path) && existsSync(quarantinePathOf(path))

/**
 * Reads a state file that can be recreated, returning null if it is missing or invalid. An invalid file, such
 * as after a power cut, is renamed to `.damaged` for inspection, and `instead` is logged to say what happens
 * next.
 */
export const readOrQuarantine = <T>(
  path: string,
  read: () => T,
  { log, instead }: { readonly log: (line: string) => void; readonly instead: string },
): T | null => {
  try {
    return read()
  } catch (error) {
    if (!(error instanceof StateFileError)) throw error
    if (error.missing) return null
    log(`${error.message}; ${instead}; the old file is now ${quarantinePathOf(path)}`)
    renameSync(path, quarantinePathOf(path))
    return null
  }
}
