import type { CommitDeps, Context } from '../context/context.ts'
import {
  DEFAULT_BACKUPS_KEPT,
  type CachedBackup,
  type BackupRetention,
  backupsToPrune,
} from '../core/backups/choose-backups.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { backupsOfCluster } from '../state/backups.ts'
import { openRequests } from '../state/fleet-state.ts'
import { removeBackup } from './remove-backup.ts'

type Deps = CommitDeps & Pick<Context, 'backups' | 'uploads' | 'withLock'>

/** The name of the task that runs {@link pruneBackups}. */
export const PRUNE_BACKUPS_TASK = 'prune-backups'

/** Returns a cluster's backups and how many of them its spec retains. */
export const backupRetentionOf = ({ state, now }: Deps, cluster: ClusterRow): BackupRetention => ({
  now: now(),
  keep: cluster.spec.snapshots === false ? DEFAULT_BACKUPS_KEPT : cluster.spec.snapshots.keep,
  backups: backupsOfCluster(state, cluster),
})

/**
 * Returns the backups that newer ones have superseded, except those that a planned restore needs. Backups
 * that haven't been verified since startup are ignored, so that a damaged one can't cause an intact one to be
 * pruned.
 */
export const prunableBackups = (context: Deps, cluster: ClusterRow): readonly CachedBackup[] => {
  const needed = openRequests(context.state, cluster.name).flatMap((request) =>
    request.kind === 'restore' ? [request.params.snapshot] : [],
  )
  const retention = backupRetentionOf(context, cluster)
  const backups = retention.backups.filter(({ checkedAt }) => checkedAt !== undefined)
  return backupsToPrune({ ...retention, backups }).filter(({ snapshot }) => !needed.includes(snapshot.name))
}

/** Removes a cluster's prunable backups. Each is checked again under the lock, against the current spec. */
export const pruneBackups = async (context: Deps, cluster: ClusterRow): Promise<void> => {
  const isPrunable = (backup: CachedBackup): boolean => {
    const row = context.state.clusters.get(cluster.name)
    return (
      row !== undefined && prunableBackups(context, row).some(({ snapshot }) => snapshot === backup.snapshot)
    )
  }
  for (const backup of prunableBackups(context, cluster))
    await removeBackup(context, backup, {
      why: 'newer backups replace it',
      mayDrop: () => isPrunable(backup),
    })
}
