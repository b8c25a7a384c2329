import { closeSync, openSync, readSync } from 'node:fs'
import { MAX_SECRET_BYTES } from '@drover/protocol/secrets'
import { CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { decodeInput, withReadErrors } from './read-text.ts'

/** Enough to tell that a value is too large, whatever follows its last line. */
const MAX_READ_BYTES = 2 * MAX_SECRET_BYTES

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

const readFile = (path: string): Uint8Array =>
  withReadErrors(
    path,
    () => readStart(path),
    'Check the path and its permissions, then run the command again.',
  )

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
  if (bytes.length >= MAX_READ_BYTES) throw new CliError(2, `the value of ${name} is larger than 12 KiB`)
  const text = decodeInput(bytes, fromFile === '-' ? 'standard input' : fromFile)
  const value = keepNewline === true ? text : withoutLineEnd(text)
  if (/^[ \t]|[ \t]$/.test(value))
    io.err('warning: the value starts or ends with a space, which is stored too\n')
  return value
}
