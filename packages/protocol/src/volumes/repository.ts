// A cluster's volume backups are one restic repository. Except for `config`, each file is named after its
// SHA-256 and never changes, so a copy is brought up to date by comparing names.

/** The URL path at which a host that runs an order reaches the repository of that order's cluster. */
export const REPOSITORY_PATH = '/backups/volumes'

/** The folder in which a host stores its copies of repositories, with one subfolder for each. */
export const REPOSITORY_COPIES_FOLDER = '/var/lib/drover/volume-backups'

/**
 * The file types in dependency order: a file refers only to files of types listed earlier. `records` are
 * Drover's own files, and restic ignores them.
 */
export const REPOSITORY_FILE_TYPES = ['keys', 'data', 'index', 'snapshots', 'records'] as const

export const REPOSITORY_FILE_PATTERN = /^(?:config|(?:keys|data|index|snapshots|records)\/[0-9a-f]{64})$/

/** Returns where restic stores a file such as `data/ab12…`, relative to the repository. */
export const repositoryPathOf = (file: string): string => file.replace(/^data\/(..)/, 'data/$1/$1')

/** The inverse of {@link repositoryPathOf}. Returns null for any other path. */
export const repositoryFileAt = (path: string): string | null => {
  const file = path.replace(/^data\/..\//, 'data/')
  return REPOSITORY_FILE_PATTERN.test(file) && repositoryPathOf(file) === path ? file : null
}

/** Returns the SHA-256 that a file must have, or null for `config`. */
export const repositoryHashOf = (file: string): string | null => file.split('/')[1] ?? null

/**
 * The size of each intact file on the coordinator, and the deleted files that a copy may still have, in order
 * of deletion.
 */
export type RepositoryListing = {
  readonly files: Readonly<Record<string, number>>
  readonly deleted: readonly string[]
}

/**
 * The files to transfer or remove to bring a copy up to date. If they are processed in the listed order, an
 * interruption leaves no backup broken.
 */
export type CopyPlan = {
  /** The files that the coordinator has lost. */
  readonly recover: readonly string[]
  /** With their sizes. */
  readonly add: Readonly<Record<string, number>>
  readonly remove: readonly string[]
  /** The size of the complete copy. */
  readonly totalBytes: number
}

/** Returns the JSON in which a copy reports its files' sizes. The SHA-256 of that is the copy's position. */
export const formatCopyFiles = (sizes: Iterable<readonly [string, number]>): string =>
  JSON.stringify([...sizes].toSorted(([a], [b]) => (a < b ? -1 : 1)))

export const isRecordFile = (file: string): boolean => file.startsWith('records/')

/** Sums up a copy from the sizes of its files. */
export const contentsOfCopy = (sizes: ReadonlyMap<string, number>) => ({
  hasRecords: [...sizes.keys()].some(isRecordFile),
  bytes: [...sizes].reduce((total, [file, size]) => total + (file === 'config' ? 0 : size), 0),
})

const rankOf = (file: string): number => REPOSITORY_FILE_TYPES.findIndex((type) => file.startsWith(type))
const referencedFirst = (files: readonly string[]): readonly string[] =>
  files.toSorted((a, b) => rankOf(a) - rankOf(b))

/**
 * Compares a copy with the coordinator's repository. A copy loses only what the coordinator has deleted on
 * purpose, so a coordinator with an empty disk gets everything back.
 */
export const planRepositoryCopy = (
  { files, deleted }: RepositoryListing,
  copy: ReadonlyMap<string, number>,
): CopyPlan => {
  const removed = new Set(deleted.filter((file) => copy.has(file) && !(file in files)))
  const lacking = referencedFirst(Object.keys(files).filter((file) => copy.get(file) !== files[file]))
  return {
    recover: referencedFirst([...copy.keys()].filter((file) => !(file in files) && !removed.has(file))),
    add: Object.fromEntries(lacking.map((file) => [file, files[file] ?? 0])),
    remove: [...removed],
    totalBytes: Object.values(files).reduce((total, size) => total + size, 0),
  }
}
