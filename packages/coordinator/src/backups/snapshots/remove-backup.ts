import { createMessage } from '@drover/protocol'
import { commitHostReport } from '../../fleet/commit.ts'
import type { CommitDeps, Context } from '../../fleet/context.ts'
import type { CachedBackup } from '../../core/backups/choose-backups.ts'
import { backupOfClusterUid, currentBackupEntry } from '../catalog/cluster-backups.ts'
import { applyChanges } from '../../fleet/state/apply-changes.ts'
import type { EarlierClusterBackup } from '../../store/backups/backups.ts'
import { rememberDeletion } from './deleted-backups.ts'

type Deps = CommitDeps & Pick<Context, 'backups' | 'uploads' | 'withLock'>

/**
 * `mayDrop` can cancel the removal by returning false or throwing. It is called under the global lock, just
 * before the backup is removed from the in-memory state. `why` is for the event, which routine pruning
 * doesn't get.
 */
type RemoveOptions = { readonly why?: string; readonly mayDrop?: () => boolean }

/**
 * Removes a backup; call it without holding the global lock. The backup leaves the state first, so that
 * nothing selects it while its file is being deleted, and is put back if that fails. A crash in between loses
 * nothing, because the files are listed again at startup.
 */
export const removeBackup = (
  context: Deps,
  backup: CachedBackup,
  { why, mayDrop }: RemoveOptions,
): Promise<void> =>
  context.uploads.withBackupLock(backup.snapshot, async () => {
    const { state } = context
    const { cluster, name } = backup.snapshot
    const deletedCopies = [{ cluster, name }]
    const withdrawn = await context.withLock(async () => {
      const current = currentBackupEntry(state, backup)
      if (current === undefined || mayDrop?.() === false) return null
      applyChanges(state, { deletedCopies })
      return current
    })
    if (withdrawn === null) return
    try {
      await context.backups.remove(withdrawn)
    } catch (error) {
      await context.withLock(async () => applyChanges(state, { backups: [withdrawn] }))
      throw error
    }
    const said = why === undefined ? null : createMessage('snapshot.copy-dropped', { cluster, name, why })
    const events = said === null ? [] : [{ at: context.now(), cluster, said }]
    await context.withLock(() => commitHostReport(context, { deletedCopies, events }))
  })

/**
 * Deletes a backup of an earlier cluster with the same name. The event has no cluster, because it isn't part
 * of the current cluster's history.
 */
export const removeEarlierClusterBackup = (
  context: Deps,
  backup: EarlierClusterBackup,
  by: string,
): Promise<void> =>
  context.uploads.withBackupLock(backup.snapshot, async () => {
    const { snapshot, uid } = backup
    await rememberDeletion(context, { uid, name: snapshot.name })
    await context.backups.remove(backupOfClusterUid(context.state, uid, snapshot) ?? backup)
    const why = `${by} deleted this backup of an earlier cluster of that name`
    const message = createMessage('snapshot.copy-dropped', {
      cluster: snapshot.cluster,
      name: snapshot.name,
      why,
    })
    await context.withLock(() =>
      commitHostReport(context, {
        deletedEarlierCopies: [backup],
        events: [{ at: context.now(), said: message }],
      }),
    )
  })
