import { DroverError } from '@drover/protocol'
import type { CommitDeps, Context } from '../../fleet/context.ts'
import { rememberDeletion } from '../../backups/snapshots/deleted-backups.ts'
import type { RemoteBackup } from '../../backups/snapshots/remote-backups.ts'
import { backupOwnerOf, intactBackupOf } from '../../backups/catalog/cluster-backups.ts'
import { removeBackup } from '../../backups/snapshots/remove-backup.ts'
import type { CachedBackup } from '../../core/backups/choose-backups.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { reportedSnapshotsOf } from '../../backups/snapshots/reported-snapshots.ts'
import { openRequests } from '../../fleet/state/queries.ts'
import { isLastResort, listRestoreCandidates } from '../../backups/snapshots/restore-candidates.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'

type Deps = CommitDeps & Pick<Context, 'backups' | 'uploads' | 'withLock'>
type BackupRef = Pick<CachedBackup, 'snapshot'>

/**
 * Throws if a server still has the backup's snapshot. The operator must delete it there through an approved
 * plan, which deletes the backup too.
 */
const assertNotOnServer = ({ state }: Deps, row: ClusterRow, { snapshot: copy }: BackupRef): void => {
  const holder = reportedSnapshotsOf(state, row).find(
    ({ snapshot }) =>
      snapshot.cluster === row.name && snapshot.name === copy.name && snapshot.sha256 === copy.sha256,
  )
  if (holder !== undefined)
    throw new DroverError(
      'resource.conflict',
      `snapshot ${copy.name} is also on ${hostNameOf(state, holder.host)}: delete it there, which also deletes its backup`,
    )
}

const assertNotBeingRestored = (
  { state }: Deps,
  row: ClusterRow,
  { snapshot: { name } }: BackupRef,
): void => {
  const isNamed = openRequests(state, row.name).some(
    (one) => one.kind === 'restore' && one.params.snapshot === name,
  )
  if (isNamed && !mayGoAhead(state, row.name, 'needs-no-goal'))
    throw new DroverError(
      'resource.conflict',
      `a restore of ${row.name} needs snapshot ${name}: delete it afterwards`,
    )
}

const assertNotLastGood = (context: Deps, row: ClusterRow, { snapshot: copy }: BackupRef): void => {
  const { name } = copy
  const usable = listRestoreCandidates(context, row).filter(({ flaw }) => flaw === null || isLastResort(flaw))
  // A backup that is damaged or missing on the coordinator's disk may still be intact in a target.
  const isUnusable = usable.length === 0 && intactBackupOf(context.state, copy) !== null
  if (!isUnusable && usable.every(({ snapshot }) => snapshot.name === name))
    throw new DroverError('snapshot.last', `${name} is the last good snapshot of ${row.name}`)
}

const assertMayDelete = (context: Deps, copy: BackupRef): void => {
  const row = context.state.clusters.get(copy.snapshot.cluster)
  if (row !== undefined)
    for (const check of [assertNotOnServer, assertNotBeingRestored, assertNotLastGood])
      check(context, row, copy)
}

const mayDelete = (context: Deps, copy: BackupRef): boolean => {
  try {
    assertMayDelete(context, copy)
    return true
  } catch (error) {
    if (error instanceof DroverError) return false
    throw error
  }
}

/**
 * Deletes a backup and its copies at the operator's request. Throws for an intact backup that is still on a
 * server, is being restored or is its cluster's last good backup. If a damaged backup meets one of those
 * conditions, only the damaged file is deleted and the copies stay.
 */
export const deleteBackup = async (context: Deps, copy: CachedBackup, by: string): Promise<void> => {
  const { cluster, name } = copy.snapshot
  const isIntact = copy.damage === undefined
  if (isIntact) assertMayDelete(context, copy)
  if (mayDelete(context, copy))
    await rememberDeletion(context, { uid: backupOwnerOf(context.state, cluster), name })
  await removeBackup(context, copy, {
    why: `${by} deleted it`,
    mayDrop: () => {
      if (isIntact) assertMayDelete(context, copy)
      return true
    },
  })
}

/** Deletes a backup that only targets or hosts have. Their copies go in the background. */
export const deleteRemoteBackup = async (context: Deps, backup: RemoteBackup): Promise<void> => {
  assertMayDelete(context, backup)
  await rememberDeletion(context, { uid: backup.uid, name: backup.snapshot.name })
}
