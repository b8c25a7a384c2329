// What a volume holds, in little memory: totals for each folder, and only the recently changed files by name.
import type { VolumeFile } from './other-files.ts'

/** A database may keep its log, and MySQL its tables, outside the data folder. */
const LOG_FILE = /(?:^|\/)(?:0000[\dA-F]{20}|ib_logfile\d+|#ib_redo\d+|undo_?\d+|WiredTigerLog\.\d+)$/
/** These have nothing in the folders beside their files. */
const WITHOUT_DATA_FOLDER: ReadonlySet<string | null> = new Set([null, 'SQLite', 'Redis'])
/** Keeps a sum of times exact. */
const STAMP_MODULUS = 2 ** 52

/** Covers the files directly in a folder. `stamp` changes if one that isn't recent is changed or removed. */
export type Folder = Record<'bytes' | 'files' | 'stamp', number> &
  Record<'hasDatabase' | 'isDataFolder' | 'isCache', boolean>

export type Survey = {
  readonly since: number
  database: string | null
  hasLog: boolean
  /** By their paths. The volume's own is ''. */
  readonly folders: Map<string, Folder>
  /** The time of each file that has changed since `since`. */
  readonly recent: Map<string, number>
  /** The files that may be written through mmap without a change of their times. */
  readonly mapped: Set<string>
}

export const emptyFolder = (): Folder => ({
  bytes: 0,
  files: 0,
  stamp: 0,
  hasDatabase: false,
  isDataFolder: false,
  isCache: false,
})

export const folderOfPath = (path: string): string => path.slice(0, Math.max(0, path.lastIndexOf('/')))

export const isBelowAny = (folders: readonly string[], path: string): boolean =>
  folders.some((folder) => folder === '' || path.startsWith(`${folder}/`))

export const startSurvey = (since: number): Survey => ({
  since,
  database: null,
  hasLog: false,
  folders: new Map(),
  recent: new Map(),
  mapped: new Set(),
})

export const addToSurvey = (
  survey: Survey,
  file: VolumeFile & { readonly changedMs: number; readonly marksCache: boolean; readonly isMapped: boolean },
): void => {
  const { path, bytes, database, changedMs, marksCache, isMapped } = file
  const folder = survey.folders.get(folderOfPath(path)) ?? emptyFolder()
  survey.folders.set(folderOfPath(path), folder)
  const isLog = LOG_FILE.test(path)
  survey.database ??= database
  survey.hasLog ||= isLog
  folder.bytes += bytes
  folder.files += 1
  folder.hasDatabase ||= database !== null || isLog || path.endsWith('.ibd')
  folder.isDataFolder ||= !WITHOUT_DATA_FOLDER.has(database)
  folder.isCache ||= marksCache
  if (isMapped) survey.mapped.add(path)
  if (changedMs >= survey.since) survey.recent.set(path, changedMs)
  else folder.stamp = (folder.stamp + Math.round(changedMs)) % STAMP_MODULUS
}

/**
 * Compares two surveys with the same `since`. Returns the recent files that were changed or removed, with a
 * final slash the folders of any other, and the mapped files, which only their content can clear. New files
 * don't count.
 */
export const findChangedPaths = (before: Survey, after: Survey): readonly string[] => [
  ...new Set([
    ...[...before.folders]
      .filter(([path, { stamp }]) => stamp !== (after.folders.get(path)?.stamp ?? 0))
      .map(([path]) => `${path}/`),
    ...[...before.recent].filter(([path, time]) => time !== after.recent.get(path)).map(([path]) => path),
    ...before.mapped.union(after.mapped).difference(new Set(findNewPaths(before, after))),
  ]),
]

/** Also returns an older file that was changed, whose folder `findChangedPaths` names. */
export const findNewPaths = (before: Survey, after: Survey): readonly string[] =>
  [...after.recent.keys()].filter((path) => !before.recent.has(path))
