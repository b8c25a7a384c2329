import { compress, type CompressionMethod } from './compress.ts'
import { TAR_END, tarEntry, type TarEntry } from '@drover/protocol/node'

/** A tar entry and its compression method. */
export interface PackedEntry extends TarEntry {
  readonly packing: CompressionMethod
}

/**
 * Builds a compressed tar by compressing each entry separately and concatenating the results. Large entries
 * that rarely change can then come from the cache, and equal inputs give identical bytes.
 */
export const buildCompressedTar = async (
  entries: readonly PackedEntry[],
  cache: string,
): Promise<Uint8Array> => {
  const pieces: Uint8Array[] = []
  for (const entry of entries) {
    for (const piece of tarEntry(entry))
      if (piece.byteLength > 0) pieces.push(await compress(piece, entry.packing, cache))
  }
  const last = entries.at(-1)?.packing ?? 'gzip-9'
  return Buffer.concat([...pieces, await compress(TAR_END, last, cache)])
}
