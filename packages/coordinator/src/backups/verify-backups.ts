import { DroverError, createMessage } from '@drover/protocol'
import { commitHostReport } from '../context/commit.ts'
import type { ChangeDeps, Context } from '../context/context.ts'
import type { CachedBackup } from '../core/backups/choose-backups.ts'
import { currentBackupEntry } from '../state/backups.ts'
import { patchState } from '../state/patch-state.ts'
import { backupDecryptionKeys } from './backup-keys.ts'
import { verifyBackupContent } from './decrypt-backup.ts'
import { encryptedSizeOf } from './receive-upload.ts'

type Deps = ChangeDeps & Pick<Context, 'keys' | 'backups'>

const HOUR_MS = 3_600_000
const RECHECK_MS = { intact: 24 * HOUR_MS, damaged: HOUR_MS } as const

/**
 * Returns the damage that a backup read error indicates, or null for errors that don't indicate any, such as
 * EMFILE.
 */
export const damageReasonOf = (error: unknown): string | null => {
  if (error instanceof DroverError) return error.code === 'copy.damaged' ? error.message : null
  const code = error instanceof Error && 'code' in error ? error.code : null
  if (code === 'ENOENT') return 'the backup file is missing'
  return code === 'EIO' ? "the backup file can't be read from disk" : null
}

/**
 * Records the result of verifying a backup (`damage` is null if it is intact). A damaged file is never
 * deleted for that reason alone: with a wrong key or an unmounted disk, every backup would fail although none
 * is lost.
 */
export const recordBackupCheck = (
  context: Deps,
  backup: CachedBackup,
  damage: string | null,
): Promise<void> =>
  context.withLock(async () => {
    const current = currentBackupEntry(context.state, backup)
    if (current === undefined) return
    const { damage: before, ...rest } = current
    const at = context.now()
    patchState(context.state, {
      backups: [{ ...rest, checkedAt: at, ...(damage === null ? {} : { damage }) }],
    })
    if (damage === null || before !== undefined) return
    const { cluster, name } = backup.snapshot
    const message = createMessage('snapshot.copy-damaged', { cluster, name, reason: damage })
    await commitHostReport(context, { events: [{ at, cluster, said: message }] })
    context.wake(cluster)
  })

const hasRightSize = ({ backups }: Deps, { snapshot }: CachedBackup): Promise<boolean> =>
  backups.read(snapshot, 'whole').then(
    ({ bytes }) => bytes === encryptedSizeOf(snapshot),
    () => false,
  )

const isDue = async (context: Deps, backup: CachedBackup): Promise<boolean> => {
  const age = context.now() - (backup.checkedAt ?? -Infinity)
  if (backup.damage !== undefined) return age >= RECHECK_MS.damaged
  return age >= RECHECK_MS.intact || !(await hasRightSize(context, backup))
}

async function* untilAborted<T>(chunks: AsyncIterable<T>, signal: AbortSignal): AsyncGenerator<T> {
  for await (const chunk of chunks) {
    signal.throwIfAborted()
    yield chunk
  }
}

const findDamage = async (
  context: Deps,
  { snapshot }: CachedBackup,
  signal: AbortSignal,
): Promise<string | null> => {
  try {
    const { bytes, data } = await context.backups.read(snapshot, 'whole')
    await verifyBackupContent(
      { bytes, data: untilAborted(data, signal) },
      await backupDecryptionKeys(context, snapshot),
      snapshot,
    )
    return null
  } catch (error) {
    const damage = damageReasonOf(error)
    if (damage === null) throw error
    return damage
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
      if (await isDue(context, backup))
        await recordBackupCheck(context, backup, await findDamage(context, backup, signal))
    } catch (error) {
      errors.push(error)
    }
  }
  if (errors.length > 0) throw errors[0]
}
