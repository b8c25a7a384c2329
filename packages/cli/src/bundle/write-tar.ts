import { createReadStream, createWriteStream } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { TAR_END, tarHeader, tarPadding } from '@drover/protocol/node'

async function* tarChunks(folder: string): AsyncGenerator<Uint8Array> {
  for (const path of (await readdir(folder, { recursive: true })).toSorted()) {
    const found = await stat(join(folder, path))
    if (found.isDirectory()) yield tarHeader({ path: `${path}/`, mode: 0o755, size: 0 })
    else {
      yield tarHeader({ path, mode: 0o644, size: found.size })
      yield* createReadStream(join(folder, path)) as AsyncIterable<Uint8Array>
      yield tarPadding(found.size)
    }
  }
  yield TAR_END
}

/**
 * Packs a folder's contents reproducibly, so that unchanged images aren't sent to hosts again. The `tar` of
 * macOS has no options for that.
 */
export const writeTar = (folder: string, file: string): Promise<void> =>
  pipeline(tarChunks(folder), createWriteStream(file))
