// Artifacts and backups are shared through PostgreSQL: the active coordinator publishes them, and standbys copy
// them. They are written under another name and then renamed, and never change in place.
import type { Stats } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { SharedFileRow } from '../../store/postgres/shared-file-rows.ts'
import { orIfMissing } from '../../system/or-if-missing.ts'

export const SHARED_FOLDERS = ['artifacts', 'snapshots', 'coordinator-backups'] as const

const FILE_NAME_PATTERN = String.raw`[a-zA-Z0-9][\w.-]*`
const CLUSTER_FOLDER = /^[a-z0-9][a-z0-9.-]*$/
const SHARED_PATH = new RegExp(
  String.raw`^(?:artifacts/[0-9a-f]{64}|snapshots/${FILE_NAME_PATTERN}\.owner|(?:coordinator-backups|snapshots/${FILE_NAME_PATTERN})/${FILE_NAME_PATTERN}\.(?:age|manifest|copy))$`,
)

/**
 * Whether a path is that of a shared file. This also keeps a path that was read from the database from
 * escaping the shared folders.
 */
export const isSharedPath = (path: string): boolean => SHARED_PATH.test(path)

export const isSameFile = (
  { size, mtimeMs }: Stats,
  row: Pick<SharedFileRow, 'size' | 'modified_at'>,
): boolean => size === row.size && Math.abs(mtimeMs - row.modified_at) <= 1_000

/** Within this time, a folder can change again without getting another modification time. */
const TIMESTAMP_RESOLUTION_MS = 2_000

type Listing = { readonly mtimeMs: number; readonly paths: readonly string[] }

/**
 * Creates a function that lists the files to share, by folder. It reads only the folders that have changed,
 * and returns the same array for the others. A missing folder, such as one on a disk that isn't mounted, is
 * left out.
 */
export const createFolderLister = (root: string): (() => Promise<ReadonlyMap<string, readonly string[]>>) => {
  const cache = new Map<string, Listing>()
  const list = async (folder: string): Promise<readonly string[] | null> => {
    const found = await orIfMissing(stat(join(root, folder)), null)
    if (found?.isDirectory() !== true) return null
    const cached = cache.get(folder)
    if (cached?.mtimeMs === found.mtimeMs) return cached.paths
    const isStable = Date.now() - found.mtimeMs > TIMESTAMP_RESOLUTION_MS
    const paths = (await readdir(join(root, folder))).map((name) => `${folder}/${name}`)
    if (isStable) cache.set(folder, { mtimeMs: found.mtimeMs, paths })
    return paths
  }
  return async () => {
    const folders = new Map<string, readonly string[]>()
    const add = async (folder: string): Promise<void> => {
      const paths = await list(folder)
      if (paths !== null) folders.set(folder, paths)
    }
    for (const folder of SHARED_FOLDERS) await add(folder)
    for (const path of folders.get('snapshots') ?? [])
      if (!isSharedPath(path) && CLUSTER_FOLDER.test(path.slice('snapshots/'.length))) await add(path)
    return folders
  }
}
