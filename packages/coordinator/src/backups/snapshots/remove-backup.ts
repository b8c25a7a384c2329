import { createMessage } from '@drover/protocol'
import { commitHostReport } from '../../fleet/commit.ts'
import type { CommitDeps, Context } from '../../fleet/context.ts'
import type { CachedBackup } from '../../core/backups/choose-backups.ts'
import { currentBackupEntry } from '../../fleet/state/backups.ts'
import { patchState } from '../../fleet/state/patch-state.ts'

type Deps = CommitDeps & Pick<Context, 'backups' | 'uploads' | 'withLock'>

/**
 * `mayDrop` can cancel the removal by returning false or throwing. It is called under the global lock, just
 * before the backup is removed from the in-memory state.
 */
type RemoveOptions = { readonly why: string; readonly mayDrop?: () => boolean }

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
      patchState(state, { deletedCopies })
      return current
    })
    if (withdrawn === null) return
    try {
      await context.backups.remove(withdrawn)
    } catch (error) {
      await context.withLock(async () => patchState(state, { backups: [withdrawn] }))
      throw error
    }
    const message = createMessage('snapshot.copy-dropped', { cluster, name, why })
    await context.withLock(() =>
      commitHostReport(context, { deletedCopies, events: [{ at: context.now(), cluster, said: message }] }),
    )
  })
