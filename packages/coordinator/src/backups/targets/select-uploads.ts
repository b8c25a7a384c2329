import {
  type BackupManifest,
  backupSeriesOf,
  type BackupTarget,
  type SignedManifest,
} from '@drover/protocol/backups'
import type { Context } from '../../fleet/context.ts'
import { judgeCopies } from '../../core/backups/copy-retention.ts'
import { type LocalArchive, localArchives } from '../../fleet/state/archives.ts'
import { backupOfClusterUid } from '../../fleet/state/backups.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

/** Whether the coordinator has a backup of this snapshot that a user requested. */
export const isRequestedLocally = (state: FleetState, { cluster }: BackupManifest): boolean =>
  cluster !== null && backupOfClusterUid(state, cluster.uid, cluster.snapshot)?.word === 'asked'

/**
 * Returns the local archives that a target lacks and its retention would keep, in the order of their upload:
 * the newest of each series, then the second newest, and so on.
 */
export const selectUploads = (
  { state, now }: Pick<Context, 'state' | 'now'>,
  { clusters, retention }: Pick<BackupTarget, 'clusters' | 'retention'>,
  copies: ReadonlyMap<string, SignedManifest>,
): readonly LocalArchive[] => {
  const wanted = localArchives(state).filter(
    ({ manifest: { cluster } }) =>
      cluster === null || clusters === null || clusters.some((name) => name === cluster.snapshot.cluster),
  )
  const missing = [...Map.groupBy(wanted, ({ manifest }) => backupSeriesOf(manifest)).values()]
    .flatMap((series) => series.map((archive, rank) => ({ archive, rank })))
    .filter(({ archive }) => !copies.has(archive.manifest.id))
    .toSorted((a, b) => a.rank - b.rank)
    .map(({ archive }) => archive)
  const series = new Set(missing.map(({ manifest }) => backupSeriesOf(manifest)))
  const verdicts = judgeCopies(
    [...copies.values(), ...missing]
      .map(({ manifest }) => manifest)
      .filter((one) => series.has(backupSeriesOf(one))),
    // The time span only delays pruning. It is no reason to upload.
    { policy: retention, recentDays: 0, now: now(), isRequested: (one) => isRequestedLocally(state, one) },
  )
  const kept = new Set(verdicts.filter(({ isKept }) => isKept).map(({ manifest }) => manifest))
  return missing.filter(({ manifest }) => kept.has(manifest))
}
