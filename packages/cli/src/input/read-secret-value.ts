import { closeSync, openSync, readSync } from 'node:fs'
import { MAX_SECRET_BYTES } from '@drover/protocol/secrets'
import { CliError, fileErrorText } from '../cli-error.ts'
import type { Io } from '../io.ts'

/** Enough to tell that a value is too large, also in UTF-16. */
const MAX_READ_BYTES = 4 * MAX_SECRET_BYTES

/** Reads in pieces, because the path may be a pipe or a device without an end. */
const readStart = (path: string): Buffer => {
  const file = openSync(path, 'r')
  try {
    const buffer = Buffer.alloc(MAX_READ_BYTES)
    let size = 0
    let count = -1
    while (count !== 0 && size < buffer.length) {
      count = readSync(file, buffer, size, buffer.length - size, null)
      size += count
    }
    return buffer.subarray(0, size)
  } finally {
    closeSync(file)
  }
}

const encodingOf = ([first, second]: Uint8Array): string => {
  if (first === 0xff && second === 0xfe) return 'utf-16le'
  return first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8'
}

/** Never guesses an encoding, because a wrong guess would store another password. */
const decode = (bytes: Uint8Array, source: string): string => {
  try {
    const isCut = bytes.length >= MAX_READ_BYTES
    return new TextDecoder(encodingOf(bytes), { fatal: !isCut }).decode(bytes)
  } catch {
    throw new CliError(2, `${source} isn't text in UTF-8`, {
      remedy: 'Nothing was stored. Save it as UTF-8, or store binary data as base64.',
    })
  }
}

const readFile = (path: string): Uint8Array => {
  try {
    return readStart(path)
  } catch (error) {
    throw new CliError(2, `can't read ${path}: ${fileErrorText(error)}`, {
      remedy: 'Check the path and its permissions, then run the command again.',
    })
  }
}

/** `echo` and editors end a password with line breaks. A text of several lines, such as a key, stays as it is. */
const withoutLineEnd = (text: string): string => /^([^\r\n]*)(?:[\r\n]\s*)?$/.exec(text)?.[1] ?? text

export type ValueOptions = { readonly fromFile?: string; readonly keepNewline?: true }

/** Reads a secret's value from a file, a hidden prompt or standard input. */
export const readSecretValue = async (
  io: Io,
  name: string,
  { fromFile = '-', keepNewline }: ValueOptions,
): Promise<string> => {
  const bytes = fromFile === '-' ? await io.readSecret(`Value of ${name} (hidden): `) : readFile(fromFile)
  const text = decode(bytes, fromFile === '-' ? 'standard input' : fromFile)
  const value = keepNewline === true ? text : withoutLineEnd(text)
  if (/^[ \t]|[ \t]$/.test(value))
    io.err('warning: the value starts or ends with a space, which is stored too\n')
  return value
}
