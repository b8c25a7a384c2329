import { backupSeriesOf, type BackupTarget, type SignedManifest } from '@drover/protocol/backups'
import type { LocalArchive } from '../state/archives.ts'

/**
 * Returns the local archives that a target should hold and lacks, in the order of their upload: the newest of
 * each series, then the second newest, and so on. `local` is sorted newest first.
 */
export const selectUploads = (
  { clusters }: Pick<BackupTarget, 'clusters' | 'retention'>,
  local: readonly LocalArchive[],
  copies: ReadonlyMap<string, SignedManifest>,
): readonly LocalArchive[] => {
  const wanted = local.filter(
    ({ manifest: { cluster } }) =>
      cluster === null || clusters === null || clusters.some((name) => name === cluster.snapshot.cluster),
  )
  return [...Map.groupBy(wanted, ({ manifest }) => backupSeriesOf(manifest)).values()]
    .flatMap((series) => series.map((archive, rank) => ({ archive, rank })))
    .filter(({ archive }) => !copies.has(archive.manifest.id))
    .toSorted((a, b) => a.rank - b.rank)
    .map(({ archive }) => archive)
}
