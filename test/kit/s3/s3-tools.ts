import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** Where `scripts/set-up.ts` installs the S3 servers that aren't on the PATH, each in a folder of its name. */
export const S3_TOOLS_CACHE = fileURLToPath(new URL('../../../node_modules/.cache/s3-tools', import.meta.url))

export type S3Tool = 'weed' | 'rclone'

/** Whether a version of rclone has `serve s3`, which came with 1.65. */
export const rcloneServesS3 = (version: string): boolean => {
  const [, major, minor] = /(\d+)\.(\d+)/.exec(version) ?? []
  return Number(major) > 1 || Number(minor) >= 65
}

/** Returns the path of an S3 server's program, or null if it isn't installed. */
export const findS3Tool = (tool: S3Tool): string | null =>
  [...(process.env['PATH'] ?? '').split(':'), join(S3_TOOLS_CACHE, tool, 'bin')]
    .map((folder) => join(folder, tool))
    .filter((path) => existsSync(path))
    .find(
      (path) => tool === 'weed' || rcloneServesS3(spawnSync(path, ['version'], { encoding: 'utf8' }).stdout),
    ) ?? null
