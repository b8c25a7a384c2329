import { type FileHandle, open, readdir, rm, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { DroverError, type Snapshot, SnapshotNameSchema } from '@drover/protocol'
import { manifestPathOf } from '../../core/backups/file-pair.ts'
import {
  type ArchiveListDeps,
  lastWrittenFirst,
  listArchives,
  removeArchive,
  removeUnfinishedArchives,
  streamFile,
} from '../archives/archive-files.ts'
import { PARTIAL_UPLOAD_SUFFIX } from '../../hosts/releases/artifact-cache.ts'
import { describeSpaceShortage, RESERVED_DISK_BYTES } from '../../system/free-space.ts'
import {
  type BackupFolder,
  backupFolderOf,
  listBackupFolders,
  makeBackupFolder,
  makePrivateFolder,
} from './backup-folders.ts'
import type { BackupRef, BackupStore } from '../../fleet/backup-store.ts'
import { assignLegacyFiles, listLegacyFiles } from './legacy-files.ts'
import { isDiskFullError, withStorageErrorHints } from './storage-errors.ts'
import type { LocalArchive } from '../archives/local-archives.ts'
import { type BackupFile, backupKey } from '../../store/backups/backups.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { orIfMissing } from '../../system/or-if-missing.ts'

/** `replaced` are the files that a later backup of the same name supersedes. A crash can leave them behind. */
type Scan = { readonly backups: readonly BackupFile[]; readonly replaced: readonly BackupFile[] }

/**
 * When an archive is rewritten, its modification time is set to the backup's original arrival time. That is
 * why `since` takes the modification time into account.
 */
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
const scanBackupFolders = async (folders: readonly BackupFolder[], deps: ArchiveListDeps): Promise<Scan> => {
  const archives: LocalArchive[] = []
  const legacy: BackupFile[] = []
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

/** How long a partial upload is kept after it last grew. */
const PARTIAL_UPLOAD_TTL_MS = 7 * 86_400_000

/** Throws for an invalid name, which could escape the folder. */
const uploadFileIn = (folder: string, { name, sha256 }: Snapshot): string =>
  join(folder, `${SnapshotNameSchema.parse(name)}.${sha256.slice(0, 12)}${PARTIAL_UPLOAD_SUFFIX}`)

const filesOf = ({ path }: { readonly path: string }): readonly string[] => [path, manifestPathOf(path)]

const remove: BackupStore['remove'] = async ({ archive, legacyPath }) => {
  if (legacyPath !== undefined) await rm(legacyPath, { force: true })
  if (archive !== undefined) await removeArchive(archive)
}

/** `freeBytes` returns the free disk space at a path. */
type Deps = ArchiveListDeps & {
  readonly freeBytes: (path: string) => Promise<number>
  readonly shareFiles?: (paths: readonly string[]) => Promise<void>
}

/** Creates the store, with one folder per cluster under `root`. */
export const createFolderBackupStore = (root: string, deps: Deps): BackupStore => {
  /** The last known folder of each cluster UID, for use in messages. */
  const folderByOwner = new Map<string | undefined, string>()
  const uploadPathOf = async (backup: BackupRef): Promise<string> => {
    const folder = await backupFolderOf(root, backup.cluster, backup.uid)
    if (backup.uid !== undefined) folderByOwner.set(backup.uid, folder)
    return uploadFileIn(folder, backup)
  }
  const listFolders = async (): Promise<readonly BackupFolder[]> => {
    const folders = await listBackupFolders(root)
    for (const { uid, path } of folders) if (uid !== undefined) folderByOwner.set(uid, path)
    return folders
  }
  return {
    list: () =>
      withStorageErrorHints(root, async () => (await scanBackupFolders(await listFolders(), deps)).backups),
    uploadedBytes: async (backup) => (await orIfMissing(stat(await uploadPathOf(backup)), null))?.size ?? 0,
    requireSpace: async (bytes) => {
      await makePrivateFolder(root)
      const shortage = describeSpaceShortage(
        await deps.freeBytes(root),
        bytes + RESERVED_DISK_BYTES,
        'copies',
      )
      if (shortage !== null) throw new DroverError('copy.space', shortage)
    },
    append: async (backup, from, body) => {
      await makeBackupFolder(root, backup.cluster, backup.uid)
      return append(await uploadPathOf(backup), from, body)
    },
    readUpload: async (backup) => {
      const path = await uploadPathOf(backup)
      return { bytes: (await stat(path)).size, data: streamFile(path) }
    },
    removeUpload: async (backup) => rm(await uploadPathOf(backup), { force: true }),
    share: async (archive) => deps.shareFiles?.([`${dirname(archive.path)}.owner`, ...filesOf(archive)]),
    remove: async (files) => {
      await remove(files)
      const { archive, legacyPath } = files
      await deps.shareFiles?.([
        ...(archive === undefined ? [] : filesOf(archive).toReversed()),
        ...(legacyPath === undefined ? [] : [legacyPath]),
      ])
    },
    removeStaleUploads: (now) =>
      withStorageErrorHints(root, async () => {
        const folders = await listFolders()
        for (const files of (await scanBackupFolders(folders, deps)).replaced) await remove(files)
        for (const { path } of folders) await removeUnfinishedArchives(path)
        return removeIdleUploads(folders, now)
      }),
    assign: (owner, copies) =>
      withStorageErrorHints(root, async () => {
        await assignLegacyFiles(root, owner, copies)
        await listFolders()
      }),
    locationOf: (cluster, uid) => folderByOwner.get(uid) ?? join(root, cluster),
  }
}

const uploadsIn = async ({ path }: BackupFolder): Promise<readonly string[]> =>
  (await readdir(path)).filter((name) => name.endsWith(PARTIAL_UPLOAD_SUFFIX)).map((name) => join(path, name))

const removeIdleUploads = async (folders: readonly BackupFolder[], now: number): Promise<number> => {
  const partials = (await Promise.all(folders.map(uploadsIn))).flat()
  const ages = await Promise.all(partials.map(async (path) => now - (await stat(path)).mtimeMs))
  const old = partials.filter((_partial, at) => (ages[at] ?? 0) > PARTIAL_UPLOAD_TTL_MS)
  for (const path of old) await rm(path, { force: true })
  return old.length
}

const append = async (path: string, from: number, body: AsyncIterable<Uint8Array>): Promise<number> => {
  await using file = await open(path, from === 0 ? 'w' : 'r+', 0o600)
  try {
    const at = await writeAll(file, from, body)
    await file.sync()
    return at
  } catch (error) {
    if (isDiskFullError(error)) {
      // Free the space, because the database needs it more. The next attempt starts from the beginning.
      await rm(path, { force: true })
      throw new DroverError('copy.space', "the coordinator's disk is full", { cause: error })
    }
    await file.sync()
    throw error
  }
}

const writeAll = async (file: FileHandle, from: number, body: AsyncIterable<Uint8Array>): Promise<number> => {
  let at = from
  for await (const chunk of body) {
    for (let written = 0; written < chunk.length;)
      written += (await file.write(chunk, written, chunk.length - written, at + written)).bytesWritten
    at += chunk.length
  }
  return at
}

/**
 * Wraps a backup store to fill in missing cluster UIDs. The default is the UID of the most recent cluster
 * with the snapshot's cluster name.
 */
export const withDefaultClusterUid = (
  store: BackupStore,
  { backupOwners }: Pick<FleetState, 'backupOwners'>,
): BackupStore => {
  const withUid = (backup: BackupRef): BackupRef => ({
    ...backup,
    uid: backup.uid ?? backupOwners.get(backup.cluster),
  })
  return {
    ...store,
    uploadedBytes: (backup) => store.uploadedBytes(withUid(backup)),
    append: (backup, from, body) => store.append(withUid(backup), from, body),
    readUpload: (backup) => store.readUpload(withUid(backup)),
    removeUpload: (backup) => store.removeUpload(withUid(backup)),
    locationOf: (cluster, uid) => store.locationOf(cluster, uid ?? backupOwners.get(cluster)),
  }
}
