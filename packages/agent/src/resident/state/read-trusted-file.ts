import { closeSync, constants, fstatSync, openSync, readSync, statSync, type Stats } from 'node:fs'
import { dirname } from 'node:path'
import process from 'node:process'
import { fromUtf8 } from '@drover/protocol/node'
import { StateFileError } from './state-file-error.ts'

/** The file's max size in bytes, and whether it holds a secret, in which case only its owner may read it. */
export type TrustedFileRules = { readonly maxBytes: number; readonly secret: boolean }

/**
 * Reads a text file that only root or the agent's user can have written: a regular file with one hard link,
 * not writable by others, in a directory where others can't replace it. Throws StateFileError otherwise.
 */
export const readTrustedFile = (path: string, rules: TrustedFileRules): string => {
  const file = openNoFollow(path)
  try {
    const fault = fileFault(fstatSync(file), rules) ?? folderFault(path)
    if (fault !== null) throw new StateFileError(path, fault)
    return textOf(path, readUpTo(file, rules.maxBytes + 1), rules)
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

const textOf = (path: string, bytes: Uint8Array, rules: TrustedFileRules): string => {
  if (bytes.length > rules.maxBytes) throw new StateFileError(path, 'grew while it was being read')
  const text = fromUtf8(bytes)
  if (text === null) throw new StateFileError(path, "isn't UTF-8")
  if (text.includes('\0')) throw new StateFileError(path, 'contains binary data')
  if (text.includes('\r'))
    throw new StateFileError(path, 'has carriage returns; lines must end with a line feed only')
  return text
}
