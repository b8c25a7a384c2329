import { compress, type CompressionMethod } from './compress.ts'
import { TAR_END, tarEntry, type TarEntry } from '@drover/protocol/node'

/** A tar entry and its compression method. */
export interface PackedEntry extends TarEntry {
  readonly packing: CompressionMethod
}

/** Where the compressed content of an entry begins in its archive. It is padded to whole blocks. */
export type CompressedBody = { readonly offset: number; readonly bytes: Uint8Array }

/**
 * Builds a compressed tar by compressing each entry separately and concatenating the results. Large entries
 * that rarely change can then come from the cache, and equal inputs give identical bytes.
 */
export const packEntries = async (
  entries: readonly PackedEntry[],
  cache: string,
): Promise<{ readonly bytes: Uint8Array; readonly bodies: ReadonlyMap<string, CompressedBody> }> => {
  const pieces: Uint8Array[] = []
  const bodies = new Map<string, CompressedBody>()
  for (const entry of entries) {
    const [header, body] = tarEntry(entry)
    pieces.push(await compress(header, entry.packing, cache))
    if (body.byteLength === 0) continue
    const bytes = await compress(body, entry.packing, cache)
    bodies.set(entry.path, { offset: pieces.reduce((sum, piece) => sum + piece.byteLength, 0), bytes })
    pieces.push(bytes)
  }
  const last = entries.at(-1)?.packing ?? 'gzip-9'
  return { bytes: Buffer.concat([...pieces, await compress(TAR_END, last, cache)]), bodies }
}

export const buildCompressedTar = async (
  entries: readonly PackedEntry[],
  cache: string,
): Promise<Uint8Array> => (await packEntries(entries, cache)).bytes
