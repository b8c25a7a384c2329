import { DroverError } from '@drover/protocol'
import type { ChangeDeps, Context } from '../../fleet/context.ts'
import type { CachedBackup } from '../../core/backups/choose-backups.ts'
import { damageReasonOf, recordBackupCheck } from './verify-backups.ts'
import { openBackup } from './open-backup.ts'

type Deps = ChangeDeps & Pick<Context, 'keys'>

/**
 * Yields the datastore in a stored backup. Damage found while reading is recorded and thrown as
 * `copy.damaged`.
 */
export async function* readBackup(context: Deps, backup: CachedBackup): AsyncGenerator<Uint8Array> {
  try {
    yield* openBackup(context, backup)
  } catch (error) {
    const damage = damageReasonOf(error)
    if (damage === null) throw error
    await recordBackupCheck(context, backup, damage)
    throw new DroverError('copy.damaged', damage, { cause: error })
  }
}
