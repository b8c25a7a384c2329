import { DroverError } from '@drover/protocol'
import { type BackupManifest, backupSeriesOf, type RetentionPolicy } from '@drover/protocol/backups'
import { PRUNE_TARGETS_TASK, readIsDeleted } from '../snapshots/deleted-backups.ts'
import { filterRequestedSnapshots } from '../snapshots/provenance.ts'
import type { ChangeDeps, Context } from '../../fleet/context.ts'
import { type CopyVerdict, judgeCopies } from '../../core/backups/copy-retention.ts'
import { RECENT_DAYS } from '../../core/backups/retention.ts'
import { confirmActive } from '../../fleet/leadership/confirm-active.ts'
import type { BackupLocation } from '../../fleet/state/archives.ts'
import { fetchKeyOf, isFetchOpen } from '../../fleet/state/backup-fetches.ts'
import { isDbRestoreUnconfirmed } from '../../fleet/state/recovery.ts'
import { assertNotSuperseded, supersedeOnNewerBackup } from '../../fleet/leadership/supersede.ts'
import { locationKeyOf } from './open-target.ts'
import { isRequestedLocally } from './select-uploads.ts'

export type PruneTargetDeps = ChangeDeps & Pick<Context, 'epoch' | 'keys' | 'log' | 'hub'>
type JudgeDeps = Pick<Context, 'db' | 'state' | 'now'>
export type Target = Exclude<BackupLocation, { readonly kind: 'host' }>

export const listTargets = ({ state }: Pick<Context, 'state'>): readonly Target[] =>
  [...state.backupLocations.values()].filter((location) => location.kind !== 'host')

/** Throws unless this coordinator may delete backups now. */
export const assertMayPrune = ({ state }: Pick<Context, 'state'>): void => {
  assertNotSuperseded(state)
  if (isDbRestoreUnconfirmed(state))
    throw new DroverError(
      'resource.conflict',
      "nothing is pruned until the restore of the coordinator's database is confirmed: see drover recovery",
    )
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
    // The requests of a deleted cluster expire, and it has no host left that could choose a name.
    if (!isOfExistingCluster(context, copy) && name.startsWith('manual-')) return true
    return requested.has(`${cluster}/${name}`) || isRequestedLocally(context.state, copy)
  }
}

const isBeingFetched = ({ state }: JudgeDeps, { cluster }: BackupManifest): boolean => {
  const fetch =
    cluster === null ? undefined : state.backupFetches.get(fetchKeyOf(cluster.uid, cluster.snapshot))
  return fetch !== undefined && isFetchOpen(fetch)
}

/**
 * Decides about each copy from what that target holds, so only copies that are verified there justify a
 * removal. Even the copy of a deleted snapshot stays while an existing cluster has no other.
 */
export const judgeTarget = async (
  context: JudgeDeps,
  target: Target,
  preview: RetentionPolicy = {},
): Promise<readonly CopyVerdict[]> => {
  const all = [...target.copies.values()].map(({ manifest }) => manifest)
  const [isDeleted, isRequested] = [await readIsDeleted(context), await readIsRequested(context, all)]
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

type PruneOptions = {
  readonly signal: AbortSignal
  readonly includes?: (copy: BackupManifest) => boolean
}

/** Removes a target's copies that retention doesn't keep, oldest first. Locked ones are left for later. */
export const pruneTarget = async (
  context: PruneTargetDeps,
  name: string,
  { signal, includes = () => true }: PruneOptions,
): Promise<void> => {
  const current = (): Target | undefined => {
    const location = context.state.backupLocations.get(locationKeyOf(name))
    return location?.kind === 'host' ? undefined : location
  }
  const due = async (target: Target | undefined): Promise<readonly BackupManifest[]> =>
    (target === undefined ? [] : await judgeTarget(context, target))
      .filter(
        ({ manifest, isKept }) => !isKept && includes(manifest) && target?.isLocked?.(manifest) !== true,
      )
      .map(({ manifest }) => manifest)
  const before = current()
  if (before === undefined || (await due(before)).length === 0) return
  // The newer copies must be there now, not only at the last listing.
  await before.refresh?.(signal)
  await supersedeOnNewerBackup(context)
  for (const copy of (await due(current())).toReversed()) {
    await confirmActive(context)
    signal.throwIfAborted()
    assertMayPrune(context)
    // The target was removed, or its settings were changed.
    if (current()?.remove !== before.remove) return
    if (await before.remove(copy, signal))
      context.log.info({}, `removed the backup ${copy.id} of ${backupSeriesOf(copy)} from the target ${name}`)
  }
}

const pruneTargets = async (context: PruneTargetDeps, signal: AbortSignal): Promise<void> => {
  const errors = await Promise.all(
    listTargets(context).map(({ name }) =>
      pruneTarget(context, name, { signal }).then(
        () => [],
        (error: unknown) => [`${name}: ${error instanceof Error ? error.message : String(error)}`],
      ),
    ),
  )
  if (errors.flat().length > 0) throw new Error(errors.flat().join('; '))
}

export const PRUNE_TARGETS = {
  name: PRUNE_TARGETS_TASK,
  summary: "Removes the backups in each target that its retention doesn't keep",
  everyMs: 600_000,
  heldAfterRestore: true,
  heldWhenSuperseded: true,
  run: pruneTargets,
} as const
