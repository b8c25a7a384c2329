import { stat } from 'node:fs/promises'
import { type ArchiveListDeps, lastWrittenFirst, listArchives } from '../archives/list-archives.ts'
import type { LocalArchive } from '../../fleet/state/archives.ts'
import { type BackupFile, backupKey } from '../../store/backups.ts'
import { type BackupFolder, orIfMissing } from './backup-folders.ts'
import { listLegacyFiles } from './legacy-files.ts'

/** `replaced` are the files that a later backup of the same name supersedes. A crash can leave them behind. */
type Scan = { readonly backups: readonly BackupFile[]; readonly replaced: readonly BackupFile[] }

/** An archive that was written again has the modification time of the backup's arrival. */
const toBackupFiles = async (archive: LocalArchive): Promise<readonly BackupFile[]> => {
  const { cluster, createdAt } = archive.manifest
  if (cluster === null) return []
  const found = await orIfMissing(stat(archive.path), null)
  return found === null
    ? [{ ...cluster, since: createdAt, archive, damage: 'the backup file is missing' }]
    : [{ ...cluster, since: Math.min(createdAt, Math.round(found.mtimeMs)), archive }]
}

/** Chooses among the files of one name. After a rollback, an older release may have stored a newer snapshot. */
const choose = (files: readonly BackupFile[]): Scan => {
  const [archived, ...older] = files.filter(({ archive }) => archive !== undefined)
  const legacy = files.find(({ archive }) => archive === undefined)
  if (archived === undefined || legacy === undefined) return { backups: files.slice(0, 1), replaced: older }
  if (archived.snapshot.sha256 === legacy.snapshot.sha256)
    return { backups: [{ ...legacy, ...archived }], replaced: older }
  const [newer, other] = legacy.since > archived.since ? [legacy, archived] : [archived, legacy]
  return { backups: [newer], replaced: [other, ...older] }
}

/** Finds the backups in the folders, and pairs each archive with the file that it was converted from. */
export const scanBackupFolders = async (
  folders: readonly BackupFolder[],
  deps: ArchiveListDeps,
): Promise<Scan> => {
  const [archives, legacy]: [LocalArchive[], BackupFile[]] = [[], []]
  for (const folder of folders) {
    archives.push(...(await listArchives(folder.path, deps)))
    legacy.push(...(await listLegacyFiles(folder)))
  }
  const files = [...(await Promise.all(lastWrittenFirst(archives).map(toBackupFiles))).flat(), ...legacy]
  const byName = Map.groupBy(files, ({ uid, snapshot }) => backupKey(uid ?? snapshot.cluster, snapshot.name))
  const chosen = [...byName.values()].map(choose)
  return {
    backups: chosen.flatMap(({ backups }) => backups),
    replaced: chosen.flatMap(({ replaced }) => replaced),
  }
}
