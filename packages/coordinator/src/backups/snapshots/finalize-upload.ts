import { createMessage, type HostId, type Snapshot } from '@drover/protocol'
import { backupDecryptionKeys } from '../../hosts/orders/secrets/backup-keys.ts'
import { decryptSnapshot } from './decrypt-backup.ts'
import { installBackup, type InstallDeps, keptLegacyFile } from './install-backup.ts'
import { snapshotProvenanceOf } from './provenance.ts'
import { companionFilesOf, writeBackupArchive, type WriteBackupDeps } from './write-backup.ts'
import { backupOwnerOf } from '../../fleet/state/backups.ts'
import { isDamage } from '../archives/archive-files.ts'

export type FinalizeDeps = InstallDeps & WriteBackupDeps

/**
 * Verifies a fully received upload and writes its archive, in one pass. A damaged upload is removed. After
 * any other error it stays, so that the next attempt doesn't send it all again.
 */
export const finalizeBackupUpload = async (
  context: FinalizeDeps,
  snapshot: Snapshot,
  from: HostId,
): Promise<void> => {
  const { cluster, name, bytes } = snapshot
  const uid = backupOwnerOf(context.state, cluster)
  const upload = { ...snapshot, uid }
  const keys = await backupDecryptionKeys(context, snapshot)
  const data = decryptSnapshot(await context.backups.readUpload(upload), keys, snapshot)
  const companions = await companionFilesOf(context, snapshot, uid)
  const written = await writeBackupArchive(context, { snapshot, uid, companions, data }).catch(
    async (error: unknown) => {
      if (isDamage(error)) await context.backups.removeUpload(upload)
      throw error
    },
  )
  await installBackup(context, {
    archive: written.archive,
    event: createMessage('snapshot.copied', { cluster, name, bytes }),
    entryOf: async (current) => {
      const [now, word] = [context.now(), await snapshotProvenanceOf(context, snapshot)]
      return {
        snapshot,
        since: now,
        from,
        word,
        checkedAt: now,
        ...written,
        ...keptLegacyFile(current, snapshot),
      }
    },
  })
  await context.backups.removeUpload(upload)
}
