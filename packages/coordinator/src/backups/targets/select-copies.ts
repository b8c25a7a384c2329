import {
  type BackupManifest,
  backupSeriesOf,
  type BackupTarget,
  type RetentionPolicy,
  type SignedManifest,
} from '@drover/protocol/backups'
import type { Context } from '../../fleet/context.ts'
import { type CopyVerdict, judgeCopies } from '../../core/backups/copy-retention.ts'
import { isRehearsal } from '../../fleet/state/recovery.ts'
import {
  fetchKeyOf,
  isFetchOpen,
  type LocalArchive,
  localArchives,
  backupFetchesOf,
} from '../archives/local-archives.ts'
import { backupOfClusterUid } from '../catalog/cluster-backups.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { readIsDeleted } from '../snapshots/deleted-backups.ts'
import { filterRequestedSnapshots } from '../snapshots/provenance.ts'
import { RECENT_DAYS } from '../../core/backups/retention.ts'
import { isTargetFor, type TargetLocation } from '../catalog/backup-index.ts'

type JudgeDeps = Pick<Context, 'db' | 'state' | 'now'>

/** Whether the coordinator has a backup of this snapshot that a user requested. */
const isRequestedLocally = (state: FleetState, { cluster }: BackupManifest): boolean =>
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
  if (isRehearsal(state)) return []
  const wanted = localArchives(state).filter(({ manifest: { cluster } }) =>
    isTargetFor({ clusters }, cluster?.snapshot.cluster ?? null),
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
    // `recentDays` is 0, because that rule only delays pruning and is no reason to upload a backup.
    { policy: retention, recentDays: 0, now: now(), isRequested: (one) => isRequestedLocally(state, one) },
  )
  const kept = new Set(verdicts.filter(({ isKept }) => isKept).map(({ manifest }) => manifest))
  return missing.filter(({ manifest }) => kept.has(manifest))
}

const isOfExistingCluster = ({ state }: JudgeDeps, { cluster }: BackupManifest): boolean =>
  cluster !== null && state.clusters.get(cluster.snapshot.cluster)?.uid === cluster.uid

/** A user's backup may be in the target only, so the requests in the database count too. */
const readIsRequested = async (context: JudgeDeps, copies: readonly BackupManifest[]) => {
  const snapshots = copies.flatMap(({ cluster }) => cluster?.snapshot ?? [])
  const requested = new Set<string>()
  for (const [cluster, own] of Map.groupBy(snapshots, (snapshot) => snapshot.cluster)) {
    const names = own.map(({ name }) => name)
    for (const name of await filterRequestedSnapshots(context, cluster, names))
      requested.add(`${cluster}/${name}`)
  }
  return (copy: BackupManifest): boolean => {
    if (copy.cluster === null) return false
    const { cluster, name } = copy.cluster.snapshot
    // Trust the name for a deleted cluster, because its requests expire and it has no host left to fake a
    // name.
    if (!isOfExistingCluster(context, copy) && name.startsWith('manual-')) return true
    return requested.has(`${cluster}/${name}`) || isRequestedLocally(context.state, copy)
  }
}

const isBeingFetched = ({ state }: JudgeDeps, { cluster }: BackupManifest): boolean => {
  const fetch =
    cluster === null ? undefined : backupFetchesOf(state).get(fetchKeyOf(cluster.uid, cluster.snapshot))
  return fetch !== undefined && isFetchOpen(fetch)
}

/**
 * Decides which of a target's copies to keep. Only copies that are verified in the same target can justify
 * removing another copy. Even a deleted snapshot's copy is kept while an existing cluster has no other copy
 * there.
 */
export const judgeTarget = async (
  context: JudgeDeps,
  target: TargetLocation,
  preview: RetentionPolicy = {},
): Promise<readonly CopyVerdict[]> => {
  const all = [...target.copies.values()].map(({ manifest }) => manifest)
  const isDeleted = await readIsDeleted(context)
  const isRequested = await readIsRequested(context, all)
  const live = all.filter((copy) => !isDeleted(copy))
  const policy = { ...target.retention, ...preview }
  const verdicts = judgeCopies(live, { policy, recentDays: RECENT_DAYS, now: context.now(), isRequested })
  const covered = new Set(live.map(backupSeriesOf))
  const deleted = all.filter(isDeleted).map((manifest): CopyVerdict => {
    const isKept = isOfExistingCluster(context, manifest) && !covered.has(backupSeriesOf(manifest))
    return { manifest, isKept, reasons: isKept ? ['last', 'deleted'] : ['deleted'] }
  })
  return [...verdicts, ...deleted].map((verdict) =>
    !verdict.isKept && isBeingFetched(context, verdict.manifest)
      ? { ...verdict, isKept: true, reasons: ['fetched'] }
      : verdict,
  )
}
