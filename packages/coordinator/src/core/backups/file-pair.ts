// A backup is an archive and a manifest with the same name. It counts once its manifest exists, so every location
// gets the archive first.
import { ARCHIVE_SUFFIX, MANIFEST_SUFFIX } from '@drover/protocol/backups'

/** Returns the paths of a backup's files in the order in which they are written. `base` has no suffix. */
export const filePairAt = (base: string): readonly [archive: string, manifest: string] => [
  base + ARCHIVE_SUFFIX,
  base + MANIFEST_SUFFIX,
]

export const manifestPathOf = (archive: string): string =>
  archive.slice(0, -ARCHIVE_SUFFIX.length) + MANIFEST_SUFFIX

/** Returns the path of the archive that a manifest describes, or null for any other file. */
export const archivePathOf = (path: string): string | null =>
  path.endsWith(MANIFEST_SUFFIX) ? path.slice(0, -MANIFEST_SUFFIX.length) + ARCHIVE_SUFFIX : null

/** Whether a file is a manifest whose archive isn't among the files that are present, by path. */
export const lacksArchive = (path: string, present: ReadonlyMap<string, unknown>): boolean => {
  const archive = archivePathOf(path)
  return archive !== null && !present.has(archive)
}

/**
 * Orders changes so that a manifest never exists without its archive. Manifests are deleted first and written
 * last.
 */
export const inSafeOrder = (
  paths: readonly string[],
  isDeleted: (path: string) => boolean,
): readonly string[] => {
  const rankOf = (path: string): number => {
    const manifestRank = path.endsWith(MANIFEST_SUFFIX) ? 2 : 1
    return isDeleted(path) ? -manifestRank : manifestRank
  }
  return paths
    .map((path) => ({ path, rank: rankOf(path) }))
    .toSorted((a, b) => a.rank - b.rank)
    .map(({ path }) => path)
}
