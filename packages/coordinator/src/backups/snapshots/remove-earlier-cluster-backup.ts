import { createMessage } from '@drover/protocol'
import { commitHostReport } from '../../fleet/commit.ts'
import type { CommitDeps, Context } from '../../fleet/context.ts'
import { backupOfClusterUid } from '../../fleet/state/backups.ts'
import type { EarlierClusterBackup } from '../../store/backups.ts'
import { rememberDeletion } from './deleted-backups.ts'

type Deps = CommitDeps & Pick<Context, 'backups' | 'uploads' | 'withLock'>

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
