import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { packRelease } from '../package/release-folder.ts'
import type { BuildPaths } from '../package/runtime.ts'

export interface CliArchiveOptions {
  readonly places: BuildPaths
  readonly version: string
  /** The release folder of any architecture. */
  readonly folder: string
  readonly out: string
  readonly fast: boolean
}

/**
 * Writes the archive for any system with Node, and returns its path. It is the release folder without its
 * `node`, because `drover up` sends the rest to the coordinator's host.
 */
export const writeCliArchive = async (options: CliArchiveOptions): Promise<string> => {
  const { places, version, folder, out, fast } = options
  const top = `drover-cli-${version}`
  const file = join(out, `${top}.tar.gz`)
  writeFileSync(
    file,
    await packRelease(folder, { top, level: fast ? 1 : 9, cache: places.cache, without: ['node'] }),
  )
  return file
}
