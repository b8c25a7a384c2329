import { DroverError } from '@drover/protocol'
import type { ChangeDeps, Context } from '../context/context.ts'
import type { CachedBackup } from '../core/backups/choose-backups.ts'
import type { BackupFile } from '../store/backups.ts'
import { damageReasonOf, recordBackupCheck } from './verify-backups.ts'
import { backupDecryptionKeys } from './backup-keys.ts'
import { decryptBackupFrames } from './decrypt-backup.ts'

type Deps = ChangeDeps & Pick<Context, 'keys' | 'backups'>

/**
 * Yields the decrypted frames of a stored backup. Damage found while reading is recorded and thrown as
 * `copy.damaged`.
 */
export async function* readBackup(
  context: Deps,
  backup: CachedBackup & BackupFile,
): AsyncGenerator<Uint8Array> {
  const { snapshot, uid } = backup
  try {
    yield* decryptBackupFrames(
      await context.backups.read({ ...snapshot, uid }, 'whole'),
      await backupDecryptionKeys(context, snapshot),
    )
  } catch (error) {
    const damage = damageReasonOf(error)
    if (damage === null) throw error
    await recordBackupCheck(context, backup, damage)
    throw new DroverError('copy.damaged', damage, { cause: error })
  }
}
