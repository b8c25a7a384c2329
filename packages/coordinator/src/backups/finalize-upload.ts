import { DroverError, type HostId, createMessage, type Snapshot } from '@drover/protocol'
import { commitHostReport } from '../context/commit.ts'
import type { ChangeDeps, Context } from '../context/context.ts'
import { backupDecryptionKeys } from './backup-keys.ts'
import { verifyBackupContent } from './decrypt-backup.ts'
import { snapshotProvenanceOf } from './provenance.ts'

type Deps = ChangeDeps & Pick<Context, 'keys' | 'backups' | 'uploads'>

/**
 * Verifies a fully received upload and stores it as a backup. A damaged upload is removed. After any other
 * error it stays, so that the next attempt doesn't send it all again.
 */
export const finalizeBackupUpload = async (
  context: Deps,
  snapshot: Snapshot,
  from: HostId,
): Promise<void> => {
  const { backups } = context
  try {
    await verifyBackupContent(
      await backups.read(snapshot, 'begun'),
      await backupDecryptionKeys(context, snapshot),
      snapshot,
    )
  } catch (error) {
    if (error instanceof DroverError && error.code === 'copy.damaged') await backups.remove(snapshot, 'begun')
    throw error
  }
  await context.uploads.withBackupLock(snapshot, async () => {
    await backups.keep(snapshot)
    await context.withLock(async () => {
      const now = context.now()
      const { cluster, name, bytes } = snapshot
      // Record the backup in memory even if the database's disk is too full for its row, because the backup
      // file is the source of truth.
      await commitHostReport(context, {
        backups: [
          { snapshot, since: now, from, word: await snapshotProvenanceOf(context, snapshot), checkedAt: now },
        ],
        events: [{ at: now, cluster, said: createMessage('snapshot.copied', { cluster, name, bytes }) }],
      })
      context.wake(cluster)
    })
  })
}
