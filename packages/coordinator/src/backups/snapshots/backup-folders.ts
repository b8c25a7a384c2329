import { randomUUID } from 'node:crypto'
import { mkdir, readdir, readFile, rename, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { NameSchema } from '@drover/protocol'
import { fsyncPath } from '@drover/protocol/node'
import type { BackupManifest } from '@drover/protocol/backups'
import type { DataDir } from '../../system/data-dir.ts'
import { orIfMissing } from '../../system/or-if-missing.ts'

/** A folder of backups and the cluster that it belongs to. Folders of older releases have no UID yet. */
export type BackupFolder = { readonly path: string; readonly cluster: string; readonly uid?: string }

/** A cluster's UID is its name, a dot and a suffix. */
const UID = /^([a-z0-9][a-z0-9-]*)\.[a-z0-9-]+$/

/** Creates a folder that only the coordinator can read. */
export const makePrivateFolder = (path: string): Promise<unknown> =>
  mkdir(path, { recursive: true, mode: 0o700 })

const isFolder = async (path: string): Promise<boolean> =>
  (await orIfMissing(stat(path), null))?.isDirectory() === true

/** Returns the folder named after a cluster. Throws for an invalid name, which could escape the root. */
export const backupFolderByName = (root: string, cluster: string): string =>
  join(root, NameSchema.parse(cluster))

export const backupFolderByUid = (root: string, uid: string): string => {
  if (!UID.test(uid)) throw new Error(`${uid} isn't the UID of a cluster`)
  return join(root, uid)
}

const ownerFile = (root: string, cluster: string): string => `${backupFolderByName(root, cluster)}.owner`

/** Returns the UID of the cluster that owns the folder with this name, or null if it is unclaimed. */
const readBackupFolderOwner = async (root: string, cluster: string): Promise<string | null> => {
  const uid = (await orIfMissing(readFile(ownerFile(root, cluster), 'utf8'), '')).trim()
  return UID.exec(uid)?.[1] === cluster ? uid : null
}

/**
 * Returns a cluster's backup folder. The first cluster with a name uses the folder `NAME`, as in all
 * releases, with its UID in the file `NAME.owner`; later ones use the folder `UID`. Ownership therefore
 * follows from the disk alone, whichever database has been restored.
 */
export const backupFolderOf = async (
  root: string,
  cluster: string,
  uid: string | undefined,
): Promise<string> => {
  if (uid === undefined) return backupFolderByName(root, cluster)
  const isLater =
    (await isFolder(backupFolderByUid(root, uid))) ||
    ((await readBackupFolderOwner(root, cluster)) ?? uid) !== uid
  return isLater ? backupFolderByUid(root, uid) : backupFolderByName(root, cluster)
}

/**
 * Records a cluster as the owner of the backup folder `NAME`. Does nothing if that folder has an owner, or if
 * the cluster already has a folder named after its UID.
 */
export const claimBackupFolder = async (root: string, cluster: string, uid: string): Promise<void> => {
  if ((await readBackupFolderOwner(root, cluster)) !== null || (await isFolder(backupFolderByUid(root, uid))))
    return
  const partial = join(root, `.${randomUUID()}`)
  await writeFile(partial, `${uid}\n`, { mode: 0o600, flush: true })
  await rename(partial, ownerFile(root, cluster))
  await fsyncPath(root)
}

/** Returns a cluster's backup folder, after creating and claiming it if necessary. */
export const makeBackupFolder = async (
  root: string,
  cluster: string,
  uid: string | undefined,
): Promise<string> => {
  const folder = await backupFolderOf(root, cluster, uid)
  await makePrivateFolder(folder)
  if (uid !== undefined) await claimBackupFolder(root, cluster, uid)
  return folder
}

const describeFolder = async (root: string, name: string): Promise<BackupFolder[]> => {
  const path = join(root, name)
  const later = UID.exec(name)?.[1]
  if ((later === undefined && !NameSchema.safeParse(name).success) || !(await isFolder(path))) return []
  if (later !== undefined) return [{ path, cluster: later, uid: name }]
  const uid = await readBackupFolderOwner(root, name)
  return [{ path, cluster: name, ...(uid === null ? {} : { uid }) }]
}

/** Lists all backup folders. Other entries, such as `lost+found`, aren't opened. */
export const listBackupFolders = async (root: string): Promise<readonly BackupFolder[]> => {
  const names = await orIfMissing(readdir(root), [])
  return (await Promise.all(names.map((name) => describeFolder(root, name)))).flat()
}

/** Returns the folder in which the coordinator keeps an archive, and finds it at startup. */
export const archiveFolderOf = async (
  dataDir: DataDir,
  { cluster }: Pick<BackupManifest, 'cluster'>,
): Promise<string> =>
  cluster === null
    ? dataDir.coordinatorBackups
    : makeBackupFolder(dataDir.snapshots, cluster.snapshot.cluster, cluster.uid)
