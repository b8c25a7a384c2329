import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { S3_TOOLS_CACHE } from './s3/s3-tools.ts'

const isRecent = (path: string): boolean => {
  const [, minor] = /^restic 0\.(\d+)/.exec(execFileSync(path, ['version'], { encoding: 'utf8' })) ?? []
  return Number(minor) >= 18
}

/**
 * Returns the path of a restic 0.18 or newer, or null. RESTIC_BIN names one, and `scripts/set-up.ts` installs
 * one.
 */
export const findRestic = (): string | null =>
  [
    process.env['RESTIC_BIN'] ?? '',
    ...[join(S3_TOOLS_CACHE, 'restic/bin'), ...(process.env['PATH'] ?? '').split(':')].map((folder) =>
      join(folder, 'restic'),
    ),
  ].find((path) => existsSync(path) && isRecent(path)) ?? null
