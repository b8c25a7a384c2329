import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'

/** File name suffix of an upload in progress. */
export const PARTIAL_UPLOAD_SUFFIX = '.part'

/**
 * Removes the partial files that an interrupted import left in the artifact cache, and returns how many there
 * were.
 */
export const removePartialUploads = (folder: string): number => {
  const left = readdirSync(folder).filter((name) => name.endsWith(PARTIAL_UPLOAD_SUFFIX))
  for (const name of left) rmSync(join(folder, name), { force: true })
  return left.length
}
