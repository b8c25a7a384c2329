import { createBackupEncryptor } from '@drover/protocol/node'
import { commit } from '../context/commit.ts'
import type { ChangeDeps, Context } from '../context/context.ts'
import { type BackupFile, backupKey } from '../store/backups.ts'
import { readSecretIds, secretId, LEGACY_BACKUP_KEY_NAME } from '../store/secrets.ts'
import { readSetting } from '../store/settings.ts'
import { deriveBackupKey, backupDecryptionKeys } from './backup-keys.ts'
import { decryptBackupFrames, verifyBackupContent } from './decrypt-backup.ts'
import { hasCompleteBackup } from './receive-upload.ts'

type Deps = ChangeDeps & Pick<Context, 'keys' | 'backups' | 'uploads' | 'log' | 'wallTime'>

const DONE_SETTING_KEY = 'copies-have-own-keys'
const START_SETTING_KEY = 'copies-reencrypt-after'
/** How long after an upgrade it must stay possible to roll back to the release that made these backups. */
export const ROLLBACK_PERIOD_MS = 30 * 86_400_000

/**
 * Whether a rollback to the previous release must still be possible. The period starts on the first call, and
 * starts again if the clock was set back.
 */
const isInRollbackPeriod = async (context: Deps): Promise<boolean> => {
  const [after, now] = [await readSetting<number>(context.db, START_SETTING_KEY), context.wallTime()]
  if (after !== null && after <= now + ROLLBACK_PERIOD_MS) return now < after
  await context.withLock(() =>
    commit(context, { settings: [{ key: START_SETTING_KEY, value: now + ROLLBACK_PERIOD_MS }] }),
  )
  return true
}

/** Returns the backups of clusters that once had a shared backup key. */
const candidatesOf = async ({ db, state }: Deps): Promise<readonly BackupFile[]> => {
  const secrets = new Set(await readSecretIds(db))
  return [...state.backups.values(), ...state.earlierBackups.values()].filter(({ snapshot }) =>
    secrets.has(secretId(snapshot.cluster, LEGACY_BACKUP_KEY_NAME)),
  )
}

/**
 * Re-encrypts backups that use a cluster-wide key with their own keys, and returns how many. The older
 * release can't read them afterwards, so this waits for {@link ROLLBACK_PERIOD_MS}. A backup stays in place
 * until its replacement is verified; a failure doesn't stop the others and is retried.
 */
export const reencryptLegacyBackups = async (context: Deps, signal: AbortSignal): Promise<number> => {
  if ((await readSetting<boolean>(context.db, DONE_SETTING_KEY)) === true) return 0
  const candidates = await candidatesOf(context)
  if (candidates.length > 0 && (await isInRollbackPeriod(context))) return 0
  const count = { renewed: 0, failed: 0 }
  for (const backup of candidates) {
    try {
      if (await usesOwnKey(context, backup)) continue
      await reencrypt(context, backup, signal)
      count.renewed += 1
    } catch (error) {
      signal.throwIfAborted()
      const { cluster, name } = backup.snapshot
      context.log.warn(
        { cluster, error },
        `the backup of snapshot ${name} still uses its cluster's shared key`,
      )
      count.failed += 1
    }
  }
  if (count.failed === 0)
    await context.withLock(() => commit(context, { settings: [{ key: DONE_SETTING_KEY, value: true }] }))
  return count.renewed
}

const isStillThere = (context: Deps, { snapshot, uid }: BackupFile): boolean =>
  uid === undefined
    ? hasCompleteBackup(context, snapshot)
    : context.state.earlierBackups.has(backupKey(uid, snapshot.name))

const usesOwnKey = async ({ backups, keys }: Deps, { snapshot, uid }: BackupFile): Promise<boolean> => {
  const frames = decryptBackupFrames(await backups.read({ ...snapshot, uid }, 'whole'), [
    deriveBackupKey(keys.kek, snapshot),
  ])
  try {
    return (await frames.next()).done !== true
  } catch {
    return false
  } finally {
    await frames.return(undefined)
  }
}

const reencrypt = async (context: Deps, backup: BackupFile, signal: AbortSignal): Promise<void> => {
  const { backups, keys, state } = context
  const { snapshot, uid = state.backupOwners.get(snapshot.cluster) } = backup
  const file = { ...snapshot, uid }
  const key = deriveBackupKey(keys.kek, snapshot)
  const { head, layout, seal } = createBackupEncryptor(snapshot, key)
  await backups.requireSpace(layout.total)
  const plain = decryptBackupFrames(
    await backups.read(file, 'whole'),
    await backupDecryptionKeys(context, snapshot),
  )
  const sealed = async function* (): AsyncGenerator<Uint8Array> {
    yield head
    let index = 0
    for await (const frame of plain) {
      signal.throwIfAborted()
      yield seal(index, frame)
      index += 1
    }
  }
  try {
    await backups.append(file, 0, sealed())
    await verifyBackupContent(await backups.read(file, 'begun'), [key], snapshot)
    // If the backup was deleted meanwhile, don't bring it back.
    await context.uploads.withBackupLock(snapshot, () =>
      isStillThere(context, backup) ? backups.keep(file) : backups.remove(file, 'begun'),
    )
  } catch (error) {
    await backups.remove(file, 'begun')
    throw error
  }
}
