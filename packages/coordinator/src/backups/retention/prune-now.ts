import { DroverError } from '@drover/protocol'
import type { BackupManifest, RetentionEntry } from '@drover/protocol/backups'
import { pruneCoordinatorBackups } from '../archives/coordinator-backups.ts'
import { PRUNE_TARGETS_TASK } from '../snapshots/deleted-backups.ts'
import { pruneBackups } from '../snapshots/prune-backups.ts'
import type { Context } from '../../fleet/context.ts'
import { wakeTask } from '../../fleet/state/tasks.ts'
import { supersedeOnNewerBackup } from '../../fleet/leadership/supersede.ts'
import { assertMayPrune, pruneTarget, type PruneTargetDeps } from '../targets/prune-targets.ts'
import { endGracePeriods } from './grace-periods.ts'
import { VOLUMES_TASK } from '../volumes/volume-state.ts'
import { clustersIn, type RetentionScope, retentionView, targetsIn } from './retention-view.ts'
import { withTimeLimit } from '../../system/time-limit.ts'

type Deps = PruneTargetDeps & Pick<Context, 'backups' | 'uploads' | 'dataDir' | 'epoch'>

/** Less than the 30 s that clients wait for a response. */
const TIME_LIMIT_MS = 20_000

const keyOf = ({ target, cluster, snapshot, id }: RetentionEntry): string =>
  [target, cluster, snapshot, id].join(' ')

/**
 * Prunes each location independently, and returns the errors by target. A call that hangs on a dead mount is
 * abandoned at the time limit.
 */
const pruneLocations = async (
  context: Deps,
  scope: RetentionScope,
): Promise<ReadonlyMap<string | null, string>> => {
  const errors = new Map<string | null, string>()
  const stop = new AbortController()
  const record = (target: string | null) => (error: Error) => {
    if (!stop.signal.aborted) errors.set(target, error.message)
  }
  const uid = context.state.backupOwners.get(scope.cluster ?? '')
  const includes = ({ cluster }: BackupManifest): boolean =>
    scope.cluster === undefined || (cluster !== null && cluster.uid === uid)
  const isAll = scope.cluster === undefined && scope.target === undefined
  const work: Promise<unknown> = Promise.all([
    ...clustersIn(context, scope).map((cluster) => pruneBackups(context, cluster).catch(record(null))),
    ...(isAll ? [pruneCoordinatorBackups(context).catch(record(null))] : []),
    ...targetsIn(context, scope).map(({ name }) =>
      pruneTarget(context, name, { signal: stop.signal, includes }).catch(record(name)),
    ),
  ])
  await withTimeLimit(work, TIME_LIMIT_MS, () => undefined)
  stop.abort()
  return errors
}

/** Prunes as the background tasks would, and returns what happened to each backup. */
export const pruneNow = async (
  context: Deps,
  scope: RetentionScope & { readonly endGracePeriod?: true | undefined },
): Promise<RetentionEntry[]> => {
  await supersedeOnNewerBackup(context)
  assertMayPrune(context)
  if (scope.endGracePeriod === true) {
    if (scope.target !== undefined)
      throw new DroverError('request.invalid', 'a target has no grace period: leave the target out')
    for (const cluster of clustersIn(context, scope)) await endGracePeriods(context, cluster)
    wakeTask(context.state, VOLUMES_TASK)
  }
  const before = await retentionView(context, scope)
  const errors = await pruneLocations(context, scope)
  const after = new Map((await retentionView(context, scope)).map((entry) => [keyOf(entry), entry]))
  if ([...after.values()].some(({ action }) => action === 'remove'))
    wakeTask(context.state, PRUNE_TARGETS_TASK)
  return before.flatMap((entry): RetentionEntry[] => {
    const left = after.get(keyOf(entry))
    const error = errors.get(entry.target)
    if (left === undefined) return entry.action === 'keep' ? [] : [{ ...entry, action: 'removed' }]
    return [left.action === 'remove' && error !== undefined ? { ...left, error } : left]
  })
}
