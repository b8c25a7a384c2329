// Stores each cluster's grace periods. `core/backups/grace-period.ts` has the rule.
import type { Time } from '@drover/protocol'
import { type GracePeriod, startGracePeriod } from '../../core/backups/grace-period.ts'
import { BACKUP_KINDS, type BackupKind, countsOf } from '../../core/volumes/spec-changes.ts'
import { commit } from '../../fleet/commit.ts'
import type { CommitDeps, Context } from '../../fleet/context.ts'
import { type GraceDeps, gracePeriodOf } from '../../fleet/grace-period.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { GraceChange } from '../../store/backups/grace-periods.ts'
import { backupsOfCluster } from '../catalog/cluster-backups.ts'
import { volumeStatesOf } from '../volumes/volume-state.ts'

type SaveDeps = GraceDeps & CommitDeps & Pick<Context, 'withLock'>

/** How often the remaining time is stored. */
const SAVE_INTERVAL_MS = 3_600_000

const changesFor = (
  { uid }: ClusterRow,
  periodOf: (kind: BackupKind) => GracePeriod | null,
): readonly GraceChange[] => [
  { uid, periods: { snapshots: periodOf('snapshots'), volumes: periodOf('volumes') } },
]

const storedTimesOf = (state: FleetState, cluster: ClusterRow, kind: BackupKind): readonly Time[] =>
  kind === 'snapshots'
    ? backupsOfCluster(state, cluster).map(({ since }) => since)
    : [...(volumeStatesOf(state).get(cluster.uid)?.backups?.values() ?? [])].flat().map(({ at }) => at)

/**
 * Returns the changes that start a grace period for each kind that `isAffected`. Commit them together with
 * the approval that replaces the cluster's spec and its spec run.
 */
export const startGracePeriods = (
  context: GraceDeps,
  cluster: ClusterRow,
  isAffected: (kind: BackupKind) => boolean,
): readonly GraceChange[] => {
  const { state, now, epoch } = context
  if (!state.gracePeriods.has(cluster.uid) && !BACKUP_KINDS.some(isAffected)) return []
  return changesFor(cluster, (kind) => {
    const current = gracePeriodOf(context, cluster, kind)
    if (!isAffected(kind)) return current
    const storedAt = storedTimesOf(state, cluster, kind)
    return startGracePeriod(current, {
      now: now(),
      epoch,
      storedAt,
      earlierCounts: countsOf(kind, cluster.spec),
    })
  })
}

const needsSaving = (context: GraceDeps, cluster: ClusterRow, kind: BackupKind): boolean => {
  const stored = context.state.gracePeriods.get(cluster.uid)?.[kind] ?? null
  const current = gracePeriodOf(context, cluster, kind)
  if (stored === null || current === null) return stored !== current
  const hasBegun = current.earlierCounts !== stored.earlierCounts
  return (
    hasBegun || current.epoch !== stored.epoch || stored.remainingMs - current.remainingMs >= SAVE_INTERVAL_MS
  )
}

export const isGraceSaveDue = (context: GraceDeps, cluster: ClusterRow): boolean =>
  BACKUP_KINDS.some((kind) => needsSaving(context, cluster, kind))

/** Stores the time that has passed, because a restart counts as at most a day. */
export const saveGracePeriods = (context: SaveDeps, { name }: ClusterRow): Promise<void> =>
  context.withLock(async () => {
    const cluster = context.state.clusters.get(name)
    if (cluster !== undefined && isGraceSaveDue(context, cluster))
      await commit(context, { gracePeriods: startGracePeriods(context, cluster, () => false) })
  })

/** Lets the counts of the cluster's spec apply at once. */
export const endGracePeriods = (context: SaveDeps, cluster: ClusterRow): Promise<void> =>
  context.withLock(() => commit(context, { gracePeriods: changesFor(cluster, () => null) }))
