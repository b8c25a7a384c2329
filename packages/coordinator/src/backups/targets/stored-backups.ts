import { DroverError } from '@drover/protocol'
import { ARCHIVE_SUFFIX, MANIFEST_SUFFIX, MAX_MANIFEST_BYTES } from '@drover/protocol/backups'
import { checkArchiveBytes, type Checksum, hasChecksum } from '../archives/archive-files.ts'
import type { StoredFile, TargetStore } from './target-store.ts'

/** One version of a manifest, which isn't verified, and all versions of the archive beside it. */
export type StoredBackup = {
  /** Without a suffix. */
  readonly path: string
  readonly manifestFile: StoredFile
  readonly archives: readonly StoredFile[]
}

const PARALLEL_READS = 8

/** Pairs each manifest with the archives of the same name, and ignores all other files. */
export const pairFiles = (files: readonly StoredFile[]): readonly StoredBackup[] => {
  const byPath = Map.groupBy(files, ({ path }) => path)
  return files
    .filter(({ path, bytes }) => path.endsWith(MANIFEST_SUFFIX) && bytes <= MAX_MANIFEST_BYTES)
    .flatMap((manifestFile) => {
      const path = manifestFile.path.slice(0, -MANIFEST_SUFFIX.length)
      const archives = byPath.get(path + ARCHIVE_SUFFIX)
      return archives === undefined ? [] : [{ path, manifestFile, archives }]
    })
}

export const readSmallFile = async (
  store: TargetStore,
  file: StoredFile,
  signal: AbortSignal,
): Promise<Buffer> => {
  let content = Buffer.alloc(0)
  for await (const chunk of store.read(file, signal)) {
    content = Buffer.concat([content, chunk])
    if (content.length > MAX_MANIFEST_BYTES) break
  }
  return content
}

/** Maps a few items at a time, because each takes a round trip to the target. */
export const mapInBatches = async <T, R>(
  items: readonly T[],
  map: (item: T) => Promise<R>,
): Promise<readonly R[]> => {
  const results: R[] = []
  for (let at = 0; at < items.length; at += PARALLEL_READS)
    results.push(...(await Promise.all(items.slice(at, at + PARALLEL_READS).map(map))))
  return results
}

/**
 * Streams the version of an archive that has the checksum, or throws `copy.damaged`. A stream can't be taken
 * back, so where several versions have the right size, all but the last are checked before one is streamed.
 */
export async function* readMatchingVersion(
  store: TargetStore,
  { archives, expected }: { readonly archives: readonly StoredFile[]; readonly expected: Checksum },
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const candidates = archives.filter(({ bytes }) => bytes === expected.bytes)
  for (const file of candidates)
    if (file === candidates.at(-1) || (await hasChecksum(store.read(file, signal), expected))) {
      yield* checkArchiveBytes(store.read(file, signal), expected)
      return
    }
  throw new DroverError('copy.damaged', 'the target has no archive of the size in the manifest')
}
