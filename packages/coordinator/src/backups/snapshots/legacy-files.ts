// Drover 0.4 and earlier stored each upload as it arrived, in the file NAME.copy.
import { open, readdir, rename, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { MAX_BACKUP_HEADER_BYTES, type Snapshot, SnapshotNameSchema } from '@drover/protocol'
import { fsyncPath, parseBackupHeader } from '@drover/protocol/node'
import type { BackupFile } from '../../store/backups/backups.ts'
import {
  type BackupFolder,
  backupFolderByName,
  backupFolderByUid,
  backupFolderOf,
  claimBackupFolder,
  makePrivateFolder,
} from './backup-folders.ts'
import type { BackupStore } from '../../fleet/backup-store.ts'
import { orIfMissing } from '../../system/or-if-missing.ts'

const LEGACY_SUFFIX = '.copy'

const fileIn = (folder: string, { name }: Snapshot): string =>
  join(folder, `${SnapshotNameSchema.parse(name)}${LEGACY_SUFFIX}`)

const exists = async (path: string): Promise<boolean> => (await orIfMissing(stat(path), null)) !== null

/**
 * Moves other clusters' backups into their UID folders. The folder's owner is recorded last, after all the
 * moves.
 */
export const assignLegacyFiles = async (
  root: string,
  ...[owner, copies]: Parameters<BackupStore['assign']>
): Promise<void> => {
  const ownFolder = await backupFolderOf(root, owner.cluster, owner.uid)
  for (const backup of copies) {
    const folder = backup.uid === owner.uid ? ownFolder : backupFolderByUid(root, backup.uid)
    const from = fileIn(backupFolderByName(root, backup.cluster), backup)
    const to = fileIn(folder, backup)
    if ((await exists(to)) || !(await exists(from))) continue
    await makePrivateFolder(folder)
    await rename(from, to)
    for (const changed of [folder, dirname(from), root]) await fsyncPath(changed)
  }
  await claimBackupFolder(root, owner.cluster, owner.uid)
}

const readHeader = async (
  { path: folder, cluster, uid }: BackupFolder,
  path: string,
): Promise<BackupFile | null> => {
  const found = await stat(path)
  if (!found.isFile()) return null
  await using file = await open(path, 'r')
  try {
    const { buffer, bytesRead } = await file.read(new Uint8Array(MAX_BACKUP_HEADER_BYTES))
    const snapshot = parseBackupHeader(buffer.subarray(0, bytesRead))?.snapshot
    if (snapshot?.cluster !== cluster || fileIn(folder, snapshot) !== path) return null
    const since = Math.floor(found.mtimeMs)
    return { snapshot, since, legacyPath: path, ...(uid === undefined ? {} : { uid }) }
  } catch (error) {
    // Read errors don't include the path, so add it.
    throw Object.assign(error as Error, { path })
  }
}

/** Lists a folder's backups by their headers. */
export const listLegacyFiles = async (folder: BackupFolder): Promise<readonly BackupFile[]> => {
  const names = (await readdir(folder.path)).filter((name) => name.endsWith(LEGACY_SUFFIX))
  const found = await Promise.all(names.map((name) => readHeader(folder, join(folder.path, name))))
  return found.filter((backup) => backup !== null)
}
