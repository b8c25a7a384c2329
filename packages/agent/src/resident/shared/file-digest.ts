import { createHash } from 'node:crypto'
import { closeSync, openSync, readSync } from 'node:fs'

const CHUNK_BYTES = 65_536

/**
 * Returns a file's SHA-256 as hex, or null if it can't be read. Reads in small chunks to avoid creating
 * garbage.
 */
export const fileDigest = (path: string): string | null => {
  const hash = createHash('sha256')
  const buffer = Buffer.allocUnsafe(CHUNK_BYTES)
  let file = -1
  try {
    file = openSync(path, 'r')
    for (let read = readSync(file, buffer); read > 0; read = readSync(file, buffer))
      hash.update(buffer.subarray(0, read))
    return hash.digest('hex')
  } catch {
    return null
  } finally {
    if (file >= 0) closeSync(file)
  }
}
