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

/** Reads a file or folder that the user has named. A failure is a usage error about `subject`. */
export const withReadErrors = <T>(subject: string, read: () => T, remedy = ''): T => {
  try {
    return read()
  } catch (error) {
    if (error instanceof CliError) throw error
    throw new CliError(2, `can't read ${subject}: ${fileErrorText(error)}`, { remedy })
  }
}

/** Reads the file that an option names. A file that can't be read is a usage error. */
export const readOptionFile = (path: string): string =>
  withReadErrors(path, () => readTextFile(path), 'Check the path, then run this again.')
