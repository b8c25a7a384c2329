import { createReadStream, existsSync } from 'node:fs'
import { stat } from 'node:fs/promises'
import type { Readable } from 'node:stream'

/** A file that can be read from any offset. The size of one that is still arriving may be unknown. */
export type ReadableFile = { readonly size: number | null; readonly read: (start: number) => Readable }

/** Sending a file in Node's default chunks of 64 KiB takes three times the CPU. */
export const READ_CHUNK_BYTES = 262_144

export const openStoredFile = async (path: string): Promise<ReadableFile | null> =>
  existsSync(path)
    ? {
        size: (await stat(path)).size,
        read: (start) => createReadStream(path, { start, highWaterMark: READ_CHUNK_BYTES }),
      }
    : null
