import { accessSync, chmodSync, constants, mkdtempSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const SHARED_MEMORY = '/dev/shm'
const MIN_FREE_BYTES = 6e9

/**
 * Returns a temporary folder in memory, where fsync costs nothing, and removes it at exit. Falls back to the
 * usual one if /dev/shm is missing, small, or forbids running programs.
 */
export const createMemoryTmpdir = (): string => {
  try {
    const { bavail, bsize } = statfsSync(SHARED_MEMORY)
    if (bavail * bsize < MIN_FREE_BYTES) return tmpdir()
    const folder = mkdtempSync(join(SHARED_MEMORY, 'drover-'))
    process.on('exit', () => rmSync(folder, { recursive: true, force: true }))
    chmodSync(folder, 0o1777) // PostgreSQL runs as another user
    writeFileSync(join(folder, 'probe'), '', { mode: 0o700 })
    accessSync(join(folder, 'probe'), constants.X_OK)
    return folder
  } catch {
    return tmpdir()
  }
}
