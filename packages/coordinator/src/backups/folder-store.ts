import { createReadStream } from 'node:fs'
import { type FileHandle, open, readdir, rename, rm, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { MAX_BACKUP_HEADER_BYTES, DroverError, type Snapshot, SnapshotNameSchema } from '@drover/protocol'
import { parseBackupHeader, fsyncPath } from '@drover/protocol/node'
import { PARTIAL_UPLOAD_SUFFIX } from '../releases/partial-uploads.ts'
import { RESERVED_DISK_BYTES, describeSpaceShortage } from '../system/free-space.ts'
import type { BackupFile } from '../store/backups.ts'
import {
  claimBackupFolder,
  type BackupFolder,
  backupFolderOf,
  listBackupFolders,
  makePrivateFolder,
  backupFolderByName,
  backupFolderByUid,
  orIfMissing,
} from './backup-folders.ts'
import type { BackupRef, BackupUploadStage, BackupStore } from './backup-store.ts'
import { withStorageErrorHints } from './storage-errors.ts'

const BACKUP_SUFFIX = '.copy'
/** How long a partial upload is kept after it last grew. */
const PARTIAL_UPLOAD_TTL_MS = 7 * 86_400_000
const MIB = 1_048_576

const fileIn = (folder: string, { name, sha256 }: Snapshot, stage: BackupUploadStage): string => {
  const base = join(folder, SnapshotNameSchema.parse(name))
  return stage === 'whole'
    ? `${base}${BACKUP_SUFFIX}`
    : `${base}.${sha256.slice(0, 12)}${PARTIAL_UPLOAD_SUFFIX}`
}

/**
 * Returns a backup's path in the folder named after its cluster. Throws for an invalid name, which could
 * escape the root.
 */
export const backupFilePath = (root: string, snapshot: Snapshot, stage: BackupUploadStage): string =>
  fileIn(backupFolderByName(root, snapshot.cluster), snapshot, stage)

/**
 * Creates a store that keeps backups as files, in one folder per cluster. `freeBytes` returns the free disk
 * space at a path.
 */
export const createFolderBackupStore = (
  root: string,
  freeBytes: (path: string) => Promise<number>,
): BackupStore => {
  /** The last known folder of each cluster UID, for use in messages. */
  const folderByOwner = new Map<string | undefined, string>()
  const pathOf = async (backup: BackupRef, stage: BackupUploadStage): Promise<string> => {
    const folder = await backupFolderOf(root, backup.cluster, backup.uid)
    if (backup.uid !== undefined) folderByOwner.set(backup.uid, folder)
    return fileIn(folder, backup, stage)
  }
  const list = async (): Promise<readonly BackupFile[]> => {
    const copies: BackupFile[] = []
    for (const folder of await listBackupFolders(root)) {
      if (folder.uid !== undefined) folderByOwner.set(folder.uid, folder.path)
      const found = await Promise.all(
        (await filesIn(folder, BACKUP_SUFFIX)).map((path) => readBackupHeader(folder, path)),
      )
      copies.push(...found.filter((backup) => backup !== null))
    }
    return copies
  }
  return {
    list: () => withStorageErrorHints(root, list),
    uploadedBytes: async (backup) =>
      (await orIfMissing(stat(await pathOf(backup, 'begun')), null))?.size ?? 0,
    requireSpace: async (bytes) => {
      await makePrivateFolder(root)
      const shortage = describeSpaceShortage(await freeBytes(root), bytes + RESERVED_DISK_BYTES, 'copies')
      if (shortage !== null) throw new DroverError('copy.space', shortage)
    },
    append: async (backup, from, body) => {
      const path = await pathOf(backup, 'begun')
      await makePrivateFolder(dirname(path))
      if (backup.uid !== undefined) await claimBackupFolder(root, backup.cluster, backup.uid)
      return append(path, from, body)
    },
    read: async (backup, stage) => {
      const path = await pathOf(backup, stage)
      const { size } = await stat(path)
      return { bytes: size, data: readFrom(path) }
    },
    keep: async (backup) => {
      const complete = await pathOf(backup, 'whole')
      await rename(await pathOf(backup, 'begun'), complete)
      await fsyncPath(dirname(complete))
    },
    remove: async (backup, stage) => rm(await pathOf(backup, stage), { force: true }),
    removeStaleUploads: (now) => withStorageErrorHints(root, () => clear(root, now)),
    assign: (owner, copies) =>
      withStorageErrorHints(root, async () => {
        await assign(root, owner, copies)
        await list()
      }),
    locationOf: (cluster, uid) => folderByOwner.get(uid) ?? join(root, cluster),
  }
}

const filesIn = async ({ path }: BackupFolder, suffix: string): Promise<readonly string[]> =>
  (await readdir(path)).filter((name) => name.endsWith(suffix)).map((name) => join(path, name))

const clear = async (root: string, now: number): Promise<number> => {
  const folders = await listBackupFolders(root)
  const partials = (await Promise.all(folders.map((folder) => filesIn(folder, PARTIAL_UPLOAD_SUFFIX)))).flat()
  const ages = await Promise.all(partials.map(async (path) => now - (await stat(path)).mtimeMs))
  const old = partials.filter((_partial, at) => (ages[at] ?? 0) > PARTIAL_UPLOAD_TTL_MS)
  for (const path of old) await rm(path, { force: true })
  return old.length
}

const exists = async (path: string): Promise<boolean> => (await orIfMissing(stat(path), null)) !== null

/**
 * Moves other clusters' backups into their UID folders. The owner's backups stay where older releases look
 * for them. The folder's owner is recorded last, after all the moves.
 */
const assign = async (root: string, ...[owner, copies]: Parameters<BackupStore['assign']>): Promise<void> => {
  const ownFolder = await backupFolderOf(root, owner.cluster, owner.uid)
  for (const backup of copies) {
    const folder = backup.uid === owner.uid ? ownFolder : backupFolderByUid(root, backup.uid)
    const [from, to] = [backupFilePath(root, backup, 'whole'), fileIn(folder, backup, 'whole')]
    if ((await exists(to)) || !(await exists(from))) continue
    await makePrivateFolder(folder)
    await rename(from, to)
    for (const changed of [folder, dirname(from), root]) await fsyncPath(changed)
  }
  await claimBackupFolder(root, owner.cluster, owner.uid)
}

const readBackupHeader = async (
  { path: folder, cluster, uid }: BackupFolder,
  path: string,
): Promise<BackupFile | null> => {
  const found = await stat(path)
  if (!found.isFile()) return null
  const file = await open(path, 'r')
  try {
    const { buffer, bytesRead } = await file.read(
      new Uint8Array(MAX_BACKUP_HEADER_BYTES),
      0,
      MAX_BACKUP_HEADER_BYTES,
      0,
    )
    const snapshot = parseBackupHeader(buffer.subarray(0, bytesRead))?.snapshot
    if (snapshot?.cluster !== cluster || fileIn(folder, snapshot, 'whole') !== path) return null
    return { snapshot, since: Math.floor(found.mtimeMs), ...(uid === undefined ? {} : { uid }) }
  } catch (error) {
    // Read errors don't include the path, so add it.
    throw Object.assign(error as Error, { path })
  } finally {
    await file.close()
  }
}

/** Opens the file lazily, on the first read. */
async function* readFrom(path: string): AsyncGenerator<Uint8Array> {
  yield* createReadStream(path, { highWaterMark: MIB }) as AsyncIterable<Uint8Array>
}

const append = async (path: string, from: number, body: AsyncIterable<Uint8Array>): Promise<number> => {
  const file = await open(path, from === 0 ? 'w' : 'r+', 0o600)
  try {
    const at = await writeAll(file, from, body)
    await file.sync()
    return at
  } catch (error) {
    if (isFull(error)) {
      // Free the space, because the database needs it more. The next attempt starts from the beginning.
      await rm(path, { force: true })
      throw new DroverError('copy.space', "the coordinator's disk is full", { cause: error })
    }
    await file.sync()
    throw error
  } finally {
    await file.close()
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

const isFull = (error: unknown): boolean =>
  error instanceof Error && 'code' in error && (error.code === 'ENOSPC' || error.code === 'EDQUOT')
