import { readFileSync } from 'node:fs'
import { errorMessageOf } from '@drover/protocol'
import { decodeText } from '@drover/protocol/node'
import { CliError, fileErrorText } from '../cli-error.ts'

/** Decodes text that the user gave. Anything but UTF-8 is a usage error that names `source`. */
export const decodeInput = (bytes: Uint8Array, source: string): string => {
  try {
    return decodeText(bytes, source)
  } catch (error) {
    throw new CliError(2, errorMessageOf(error))
  }
}

export const readTextFile = (path: string): string => decodeInput(readFileSync(path), path)

/** Reads the file that an option names. A file that can't be read is a usage error. */
export const readOptionFile = (path: string): string => {
  try {
    return readTextFile(path)
  } catch (error) {
    if (error instanceof CliError) throw error
    throw new CliError(2, `can't read ${path}: ${fileErrorText(error)}`, {
      remedy: 'Check the path, then run this again.',
    })
  }
}
