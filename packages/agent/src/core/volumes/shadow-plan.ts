// Decides which parts of a volume are copied as of one instant, and which are read while the pod runs.
import { MIB } from '../disk-space.ts'
import type { VolumeFile } from './other-files.ts'

export type ShadowPlan = {
  readonly database: string | null
  /** Large folders without a database, such as uploads, and the caches that restic leaves out. Largest first. */
  readonly liveFolders: readonly string[]
  /** The size of everything else that is backed up. */
  readonly bytes: number
  /** The size of the backup. */
  readonly totalBytes: number
}

/** Copying a larger folder would cost too much room, or make the pause too long. */
const LARGE = { bytes: 256 * MIB, files: 2000 } as const
const MAX_LIVE_FOLDERS = 64
/** Logs and tables, which a database may keep outside its data folder. */
const DATABASE_PART =
  /(?:^|\/)(?:[\dA-F]{24}|ib_logfile\d+|#ib_redo\d+|undo_?\d+|WiredTigerLog\.\d+|[^/]+\.ibd)$/

type Folder = { bytes: number; files: number; hasDatabase: boolean; isDataFolder: boolean; isCache: boolean }
type Entry = readonly [path: string, Folder]

/** Returns the folders that contain a path, from the volume's own, which is '', down to its parent. */
const foldersAbove = (path: string): readonly string[] =>
  path.split('/').map((_, depth, names) => names.slice(0, depth).join('/'))

/** Takes a volume's files one at a time, and keeps only the totals of each folder. */
export const createShadowPlanner = (omittedFolders: readonly string[]) => {
  const folders = new Map<string, Folder>()
  let found: string | null = null
  const folderAt = (path: string): Folder => {
    const folder = folders.get(path) ?? {
      bytes: 0,
      files: 0,
      hasDatabase: false,
      isDataFolder: false,
      isCache: false,
    }
    folders.set(path, folder)
    return folder
  }
  const add = ({
    path,
    bytes,
    database,
    marksCache,
  }: VolumeFile & { readonly marksCache: boolean }): void => {
    if (omittedFolders.some((folder) => path.startsWith(`${folder}/`))) return
    found ??= database
    const hasDatabase = database !== null || DATABASE_PART.test(path)
    for (const folder of foldersAbove(path).map(folderAt)) {
      folder.bytes += bytes
      folder.files += 1
      folder.hasDatabase ||= hasDatabase
    }
    const parent = folderAt(path.replace(/\/?[^/]*$/, ''))
    // An SQLite database has nothing in the folders beside it.
    if (database !== null && database !== 'SQLite') parent.isDataFolder = true
    if (marksCache) parent.isCache = true
  }
  const above = (path: string): readonly Folder[] =>
    foldersAbove(path).flatMap((name) => folders.get(name) ?? [])
  const isOutermostCache = ([path, { isCache }]: Entry): boolean =>
    isCache && path !== '' && above(path).every((folder) => !folder.isCache)
  // Without a known database, any folder may be part of an unknown one.
  const isLargeAndSeparate = ([path, { bytes, files, hasDatabase, isCache }]: Entry): boolean =>
    !hasDatabase &&
    !isCache &&
    (bytes > LARGE.bytes || files > LARGE.files) &&
    found !== null &&
    above(path).every((folder) => folder.hasDatabase && !folder.isDataFolder && !folder.isCache)
  const finish = (): ShadowPlan => {
    const caches = [...folders].filter(isOutermostCache)
    const large = [...folders].filter(isLargeAndSeparate)
    const isInLarge = ([path]: Entry): boolean => large.some(([outer]) => path.startsWith(`${outer}/`))
    const live = [...large, ...caches.filter((cache) => !isInLarge(cache))]
      .toSorted(([, a], [, b]) => b.bytes - a.bytes)
      .slice(0, MAX_LIVE_FOLDERS)
    const sizeWithout = (some: readonly Entry[]): number =>
      some.reduce((rest, [, { bytes }]) => rest - bytes, folders.get('')?.bytes ?? 0)
    const liveFolders = live.map(([path]) => path)
    return { database: found, liveFolders, bytes: sizeWithout(live), totalBytes: sizeWithout(caches) }
  }
  return { add, finish }
}
