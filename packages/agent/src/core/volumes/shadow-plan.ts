// Decides which parts of a volume are copied as of one instant, and which are read while the pod runs.
import { MIB } from '../disk-space.ts'
import { emptyFolder, type Folder, isBelowAny, type Survey } from './survey.ts'

export type ShadowPlan = {
  /** Large folders that nothing rewrites, such as uploads, and the caches. [''] stands for the whole volume. */
  readonly liveFolders: readonly string[]
  /** The folders that restic leaves out. */
  readonly caches: readonly string[]
  /** The size of everything else that is backed up. */
  readonly bytes: number
  /** The size of the backup. */
  readonly totalBytes: number
}

/** Copying a larger folder would cost too much room, or make the pause too long. */
const LARGE = { bytes: 256 * MIB, files: 2000 } as const
const MAX_LIVE_FOLDERS = 64

type Size = Pick<Folder, 'bytes' | 'files'>
type Entry = readonly [path: string, Folder]

const isLarge = ({ bytes, files }: Size): boolean => bytes > LARGE.bytes || files > LARGE.files

/** Returns the folders that contain a folder, from the volume's own down to its parent. */
const foldersAbove = (path: string): readonly string[] =>
  path === '' ? [] : path.split('/').map((_, depth, names) => names.slice(0, depth).join('/'))

/** Adds each folder's subfolders to it. A folder that is being rewritten counts as a database's. */
const totalsOf = ({ folders }: Survey, rewritten: readonly string[]): ReadonlyMap<string, Folder> => {
  const totals = new Map<string, Folder>()
  for (const [path, own] of folders)
    for (const name of [...foldersAbove(path), path]) {
      const total = totals.get(name) ?? { ...(folders.get(name) ?? emptyFolder()), bytes: 0, files: 0 }
      totals.set(name, total)
      total.bytes += own.bytes
      total.files += own.files
      total.hasDatabase ||= own.hasDatabase || rewritten.includes(path)
    }
  return totals
}

/** `rewritten` are the folders that must be copied whatever their size. */
export const planShadow = (survey: Survey, rewritten: readonly string[] | 'all'): ShadowPlan => {
  const totals = totalsOf(survey, rewritten === 'all' ? [] : rewritten)
  const root = totals.get('') ?? emptyFolder()
  const subfolders = [...totals].filter(([path]) => path !== '')
  const above = (path: string): readonly Folder[] =>
    foldersAbove(path).flatMap((name) => totals.get(name) ?? [])
  const isSplit = (folder: Folder): boolean =>
    (folder.hasDatabase || folder === root) && !folder.isDataFolder && !folder.isCache
  const isSeparate = ([path, folder]: Entry): boolean =>
    !folder.hasDatabase && !folder.isCache && isLarge(folder) && above(path).every(isSplit)
  const caches = subfolders.filter(
    ([path, { isCache }]) => isCache && above(path).every((one) => !one.isCache),
  )
  const large = rewritten === 'all' ? [] : subfolders.filter(isSeparate)
  const pathsOf = (some: readonly Entry[]): readonly string[] => some.map(([path]) => path)
  const live = [...large, ...caches.filter(([path]) => !isBelowAny(pathsOf(large), path))]
    .toSorted(([, a], [, b]) => b.bytes - a.bytes)
    .slice(0, MAX_LIVE_FOLDERS)
  const without = (some: readonly Entry[]): Size =>
    some.reduce<Size>(
      (rest, [, { bytes, files }]) => ({ bytes: rest.bytes - bytes, files: rest.files - files }),
      root,
    )
  const isAllLive = rewritten !== 'all' && !root.hasDatabase && isLarge(without(live))
  return {
    liveFolders: isAllLive ? [''] : pathsOf(live),
    caches: pathsOf(caches),
    bytes: isAllLive ? 0 : without(live).bytes,
    totalBytes: without(caches).bytes,
  }
}
