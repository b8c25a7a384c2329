import { existsSync, renameSync } from 'node:fs'
import { StateFileError } from './state-file-error.ts'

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
