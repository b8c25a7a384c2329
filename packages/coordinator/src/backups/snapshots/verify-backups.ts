import { createMessage, DroverError, HOUR_MS } from '@drover/protocol'
import { CLUSTER_ARCHIVE_FILES } from '@drover/protocol/backups'
import { commitHostReport } from '../../fleet/commit.ts'
import type { ChangeDeps, Context } from '../../fleet/context.ts'
import type { CachedBackup } from '../../core/backups/choose-backups.ts'
import { currentBackupEntry } from '../catalog/cluster-backups.ts'
import { applyChanges } from '../../fleet/state/apply-changes.ts'
import { openBackup, readCompanionFiles, verifyBackup } from './open-backup.ts'
import { encryptedSizeOf } from './receive-upload.ts'
import { hasSize } from '../archives/archive-files.ts'

type Deps = ChangeDeps & Pick<Context, 'keys'>

const RECHECK_MS = { intact: 24 * HOUR_MS, damaged: HOUR_MS } as const

/**
 * Returns the damage that a backup read error indicates, or null for errors that don't indicate any, such as
 * EMFILE.
 */
export const damageReasonOf = (error: unknown): string | null => {
  if (error instanceof DroverError)
    return ['copy.damaged', 'backup.key'].includes(error.code) ? error.message : null
  const code = error instanceof Error && 'code' in error ? error.code : null
  if (code === 'ENOENT') return 'the backup file is missing'
  return code === 'EIO' ? "the backup file can't be read from disk" : null
}

/**
 * Records the result of verifying a backup (`damage` is null if it is intact). A damaged file is never
 * deleted for that reason alone: with a wrong key or an unmounted disk, every backup would fail although none
 * is lost.
 */
const recordBackupCheck = (context: Deps, backup: CachedBackup, damage: string | null): Promise<void> =>
  context.withLock(async () => {
    const current = currentBackupEntry(context.state, backup)
    // An archive that was written again meanwhile is another file.
    if (current === undefined || current.archive?.path !== backup.archive?.path) return
    const { damage: before, ...rest } = current
    const at = context.now()
    applyChanges(context.state, {
      backups: [
        {
          ...rest,
          lacksToken: backup.lacksToken === true,
          checkedAt: at,
          ...(damage === null ? {} : { damage }),
        },
      ],
    })
    if (damage === null || before !== undefined) return
    const { cluster, name } = backup.snapshot
    const message = createMessage('snapshot.copy-damaged', { cluster, name, reason: damage })
    await commitHostReport(context, { events: [{ at, cluster, said: message }] })
    context.wake(cluster)
  })

const hasRightSize = ({ snapshot, archive, legacyPath = '' }: CachedBackup): Promise<boolean> =>
  hasSize(archive?.path ?? legacyPath, archive?.manifest.bytes ?? encryptedSizeOf(snapshot))

const isDue = async (context: Deps, backup: CachedBackup): Promise<boolean> => {
  const age = context.now() - (backup.checkedAt ?? -Infinity)
  if (backup.damage !== undefined) return age >= RECHECK_MS.damaged
  return age >= RECHECK_MS.intact || !(await hasRightSize(backup))
}

const lacksToken = async (context: Deps, { archive }: CachedBackup): Promise<boolean> =>
  archive !== undefined &&
  (await readCompanionFiles(context, archive)).every(({ path }) => path !== CLUSTER_ARCHIVE_FILES.token)

const check = async (context: Deps, backup: CachedBackup, signal: AbortSignal): Promise<void> => {
  try {
    await verifyBackup(context, backup, signal)
    await recordBackupCheck(context, { ...backup, lacksToken: await lacksToken(context, backup) }, null)
  } catch (error) {
    const damage = damageReasonOf(error)
    if (damage === null) throw error
    await recordBackupCheck(context, backup, damage)
  }
}

/**
 * Checks the size of every backup and fully verifies those that are due, newest first. An error on one backup
 * doesn't stop the others; it is thrown at the end.
 */
export const verifyBackups = async (context: Deps, signal: AbortSignal): Promise<void> => {
  const errors: unknown[] = []
  for (const backup of [...context.state.backups.values()].toSorted((a, b) => b.since - a.since)) {
    signal.throwIfAborted()
    try {
      if (await isDue(context, backup)) await check(context, backup, signal)
    } catch (error) {
      errors.push(error)
    }
  }
  if (errors.length > 0) throw errors[0]
}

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
