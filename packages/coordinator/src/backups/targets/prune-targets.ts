import { DroverError, errorMessageOf } from '@drover/protocol'
import { type BackupManifest, backupSeriesOf } from '@drover/protocol/backups'
import { type CopyStanding, mayDeleteCopy } from '../../core/backups/deletion-rule.ts'
import { hasChecksum } from '../archives/archive-files.ts'
import { PRUNE_TARGETS_TASK } from '../snapshots/deleted-backups.ts'
import type { ChangeDeps, Context } from '../../fleet/context.ts'
import { confirmActive } from '../../fleet/leadership/epochs.ts'
import { isDbRestoreUnconfirmed } from '../../fleet/state/recovery.ts'
import { assertNotSuperseded, supersedeOnNewerBackup } from '../../fleet/leadership/supersede.ts'
import { judgeTarget } from './select-copies.ts'
import { listTargets, type TargetLocation } from '../catalog/backup-index.ts'
import { targetLocationKey } from '../../fleet/state/backup-location.ts'

export type PruneTargetDeps = ChangeDeps & Pick<Context, 'epoch' | 'keys' | 'log' | 'hub'>

/** Throws unless this coordinator may delete backups now. */
export const assertMayPrune = ({ state }: Pick<Context, 'state'>): void => {
  assertNotSuperseded(state)
  if (isDbRestoreUnconfirmed(state))
    throw new DroverError(
      'resource.conflict',
      "nothing is pruned until the restore of the coordinator's database is confirmed: see drover recovery",
    )
}

type PruneOptions = {
  readonly signal: AbortSignal
  readonly includes?: (copy: BackupManifest) => boolean
}

/** S3 has verified each upload's checksum, and keeps verifying it. A folder's file is read back. */
const standingIn = async (
  target: TargetLocation,
  copy: BackupManifest,
  signal: AbortSignal,
): Promise<CopyStanding> =>
  target.kind === 's3' || (await hasChecksum(target.read(copy, signal), copy)) ? 'proved' : 'damaged'

/**
 * Returns the series whose older copies must be kept, because the newest retained copy is damaged. The
 * damaged copy drops out of the target's listing, so it is uploaded again.
 */
const findUnprovedSeries = async (
  context: PruneTargetDeps,
  target: TargetLocation,
  signal: AbortSignal,
): Promise<ReadonlySet<string>> => {
  const unproved = new Set<string>()
  const verdicts = await judgeTarget(context, target)
  for (const [series, own] of Map.groupBy(verdicts, ({ manifest }) => backupSeriesOf(manifest))) {
    const newest = own.find(({ isKept }) => isKept)?.manifest
    if (newest === undefined || own.every(({ isKept }) => isKept)) continue
    if (!mayDeleteCopy([[await standingIn(target, newest, signal)]])) unproved.add(series)
  }
  return unproved
}

/** Removes a target's copies that retention doesn't keep, oldest first. Locked ones are left for later. */
export const pruneTarget = async (
  context: PruneTargetDeps,
  name: string,
  { signal, includes = () => true }: PruneOptions,
): Promise<void> => {
  const current = (): TargetLocation | undefined => {
    const location = context.state.backupLocations.get(targetLocationKey(name))
    return location?.kind === 'host' ? undefined : location
  }
  const due = async (target: TargetLocation | undefined): Promise<readonly BackupManifest[]> =>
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
  const unproved = await findUnprovedSeries(context, current() ?? before, signal)
  const replaced = (await due(current())).filter((copy) => !unproved.has(backupSeriesOf(copy)))
  for (const copy of replaced.toReversed()) {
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
    listTargets(context.state).map(({ name }) =>
      pruneTarget(context, name, { signal }).then(
        () => [],
        (error: unknown) => [`${name}: ${errorMessageOf(error)}`],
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
