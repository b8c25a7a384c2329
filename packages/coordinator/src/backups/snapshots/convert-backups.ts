import { utimes } from 'node:fs/promises'
import { CLUSTER_ARCHIVE_FILES } from '@drover/protocol/backups'
import type { ArchiveFile } from '../archives/tar-stream.ts'
import type { Context } from '../../fleet/context.ts'
import type { CachedBackup } from '../../core/backups/choose-backups.ts'
import { backupOfClusterUid, backupOwnerOf } from '../catalog/cluster-backups.ts'
import { readRecipients } from '../../store/backups/recovery-keys.ts'
import { installBackup, type InstallDeps } from './install-backup.ts'
import { openBackup, readCompanionFiles, verifyBackup } from './open-backup.ts'
import { damageReasonOf } from './verify-backups.ts'
import {
  companionFilesOf,
  findSnapshotToken,
  writeBackupArchive,
  type WriteBackupDeps,
} from './write-backup.ts'

type Deps = InstallDeps & WriteBackupDeps & Pick<Context, 'log'>
type BackupWithOwner = { readonly uid: string; readonly backup: CachedBackup }

/** The name of the task that runs {@link convertBackups}. */
export const CONVERT_BACKUPS_TASK = 'convert-backups'

const isUnchanged = (current: CachedBackup | undefined, backup: CachedBackup): current is CachedBackup =>
  current?.since === backup.since && current.archive?.path === backup.archive?.path

const needsNewArchive = async (context: Deps, backup: CachedBackup, recipients: readonly string[]) => {
  const { archive, legacyPath, damage, lacksToken, snapshot } = backup
  if (damage !== undefined) return archive !== undefined && legacyPath !== undefined
  if (archive === undefined || recipients.some((one) => !archive.manifest.recipients.includes(one)))
    return true
  return lacksToken === true && (await findSnapshotToken(context, snapshot)) !== null
}

/**
 * Returns the small files that accompany the datastore in a rewritten archive. The old archive's files are
 * reused if they are complete, because the cluster may have changed since the backup.
 */
const companionsFor = async (
  context: Deps,
  { uid, backup }: BackupWithOwner,
): Promise<readonly ArchiveFile[]> => {
  const old = backup.archive === undefined ? [] : await readCompanionFiles(context, backup.archive)
  const hasToken = old.some(({ path }) => path === CLUSTER_ARCHIVE_FILES.token)
  const isKept = hasToken || (old.length > 0 && (await findSnapshotToken(context, backup.snapshot)) === null)
  return isKept ? old : companionFilesOf(context, backup.snapshot, uid)
}

const writeNewArchive = async (
  context: Deps,
  { uid, backup }: BackupWithOwner,
  signal: AbortSignal,
): Promise<void> => {
  const { snapshot, since } = backup
  const { archive: _archive, ...legacyOnly } = backup
  const source = backup.damage === undefined ? backup : legacyOnly
  // New backups matter more, so leave room for the largest upload and its archive.
  const largest = [...context.state.backups.values()].reduce(
    (max, one) => Math.max(max, one.snapshot.bytes),
    0,
  )
  await context.backups.requireSpace(snapshot.bytes + 2 * largest)
  const companions = await companionsFor(context, { uid, backup: source })
  const data = openBackup(context, source, signal)
  const written = await writeBackupArchive(context, { snapshot, uid, companions, data })
  await utimes(written.archive.path, new Date(since), new Date(since))
  await installBackup(context, {
    archive: written.archive,
    entryOf: (current) => {
      if (!isUnchanged(current, backup)) return null
      const { damage: _damage, ...rest } = current
      return { ...rest, ...written, checkedAt: context.now() }
    },
  })
}

const removeLegacyFile = async (context: Deps, backup: CachedBackup, signal: AbortSignal): Promise<void> => {
  if (backup.archive === undefined || backup.legacyPath === undefined) return
  await verifyBackup(context, backup, signal)
  await installBackup(context, {
    archive: backup.archive,
    entryOf: (current) => {
      if (!isUnchanged(current, backup)) return null
      const { legacyPath: _path, ...rest } = current
      return rest
    },
  })
}

const allBackups = ({ state }: Deps): readonly BackupWithOwner[] =>
  [
    ...[...state.backups.values()].map((backup) => ({
      uid: backupOwnerOf(state, backup.snapshot.cluster),
      backup,
    })),
    ...[...state.earlierBackups.values()].map((backup) => ({ uid: backup.uid, backup })),
  ].toSorted((a, b) => b.backup.snapshot.at - a.backup.snapshot.at)

/**
 * Gives each backup, newest first, an archive that has its token and opens with every recovery key. The file
 * of an older release is deleted once that archive has been verified. An error on one backup doesn't stop the
 * others; it is thrown at the end. Damage is left to the integrity check.
 */
export const convertBackups = async (context: Deps, signal: AbortSignal): Promise<void> => {
  const all = allBackups(context)
  const recipients = await readRecipients(context.db)
  const convert = async ({ uid, backup: { snapshot } }: BackupWithOwner): Promise<void> => {
    const backup = backupOfClusterUid(context.state, uid, snapshot)
    if (backup !== undefined && (await needsNewArchive(context, backup, recipients)))
      await writeNewArchive(context, { uid, backup }, signal)
    const converted = backupOfClusterUid(context.state, uid, snapshot)
    if (converted !== undefined) await removeLegacyFile(context, converted, signal)
  }
  const errors: unknown[] = []
  for (const owned of all) {
    signal.throwIfAborted()
    await convert(owned).catch((error: unknown) => {
      const { cluster, name } = owned.backup.snapshot
      const damage = damageReasonOf(error)
      if (damage === null) errors.push(error)
      else context.log.warn({ cluster }, `the backup of snapshot ${name} can't be converted: ${damage}`)
    })
  }
  if (errors.length > 0) throw errors[0]
}
