import type { ClusterSpec } from '@drover/protocol'
import type { RetentionPolicy, RetentionReason } from '@drover/protocol/backups'
import type { CommitDeps, Context } from '../../fleet/context.ts'
import {
  type CachedBackup,
  type BackupRetention,
  retainedBackups,
} from '../../core/backups/choose-backups.ts'
import { mayDeleteCopy } from '../../core/backups/deletion-rule.ts'
import { RECENT_DAYS } from '../../core/backups/retention.ts'
import { snapshotCountsOf } from '../../core/backups/snapshot-policy.ts'
import { type GraceDeps, gracePeriodOf } from '../../fleet/grace-period.ts'
import { fetchKeyOf, backupFetchesOf } from '../archives/local-archives.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { backupsOfCluster } from '../catalog/cluster-backups.ts'
import { openRequests } from '../../fleet/state/queries.ts'
import { removeBackup } from './remove-backup.ts'

type Deps = CommitDeps & GraceDeps & Pick<Context, 'backups' | 'uploads' | 'withLock'>

/** The name of the task that runs {@link pruneBackups}. */
export const PRUNE_BACKUPS_TASK = 'prune-backups'

/**
 * Returns the retention rules of a spec. If only `keep` is above 0, recent backups get no extra protection,
 * because users rely on that count to limit disk use.
 */
export const snapshotRetentionOf = (
  spec: ClusterSpec,
  preview: RetentionPolicy = {},
): Pick<BackupRetention, 'policy' | 'recentDays'> => {
  const { last, ...periods } = { ...snapshotCountsOf(spec), ...preview }
  return { policy: { last, ...periods }, recentDays: Object.values(periods).some(Boolean) ? RECENT_DAYS : 0 }
}

/** Returns a cluster's backups, and what decides which of them are kept. */
export const backupRetentionOf = (
  context: GraceDeps,
  cluster: ClusterRow,
  preview?: RetentionPolicy,
): BackupRetention => ({
  ...snapshotRetentionOf(cluster.spec, preview),
  now: context.now(),
  grace: gracePeriodOf(context, cluster, 'snapshots'),
  backups: backupsOfCluster(context.state, cluster),
})

/**
 * Returns each of a cluster's backups with the reasons to keep it, if any. Backups that haven't been verified
 * since startup aren't counted, so that a damaged one can't cause an intact one to be pruned.
 */
export const judgeBackups = (
  context: GraceDeps,
  cluster: ClusterRow,
  preview?: RetentionPolicy,
): readonly { readonly backup: CachedBackup; readonly reasons: readonly RetentionReason[] }[] => {
  const { state } = context
  const needed = openRequests(state, cluster.name).flatMap((request) =>
    request.kind === 'restore' ? [request.params.snapshot] : [],
  )
  const retention = backupRetentionOf(context, cluster, preview)
  const checked = retention.backups.filter(({ checkedAt }) => checkedAt !== undefined)
  const retained = retainedBackups(checked, retention)
  const isReplaced = mayDeleteCopy([
    [...retained.keys()].map(({ damage }) => (damage === undefined ? 'proved' : 'damaged')),
  ])
  const reasonsToHold = ({ snapshot, checkedAt }: CachedBackup): readonly RetentionReason[] => {
    if (needed.includes(snapshot.name)) return ['restore']
    if (backupFetchesOf(state).get(fetchKeyOf(cluster.uid, snapshot))?.isRequested === true)
      return ['fetched']
    if (checkedAt === undefined) return ['unchecked']
    return isReplaced ? [] : ['damaged']
  }
  return retention.backups.map((backup) => ({
    backup,
    reasons: retained.get(backup) ?? reasonsToHold(backup),
  }))
}

export const prunableBackups = (context: Deps, cluster: ClusterRow): readonly CachedBackup[] =>
  judgeBackups(context, cluster).flatMap(({ backup, reasons }) => (reasons.length === 0 ? [backup] : []))

/** Removes a cluster's prunable backups. Each is checked again under the lock, against the current spec. */
export const pruneBackups = async (context: Deps, cluster: ClusterRow): Promise<void> => {
  const isPrunable = (backup: CachedBackup): boolean => {
    const row = context.state.clusters.get(cluster.name)
    return (
      row !== undefined && prunableBackups(context, row).some(({ snapshot }) => snapshot === backup.snapshot)
    )
  }
  for (const backup of prunableBackups(context, cluster))
    await removeBackup(context, backup, { mayDrop: () => isPrunable(backup) })
}
