// A dump has only the database. This finds what else is on its volume.
import type { OtherFiles } from '@drover/protocol/inspections'

/** `path` is relative to the volume. `database` is set if the file identifies one. */
export type VolumeFile = { readonly path: string; readonly bytes: number; readonly database: string | null }

const MAX_PATHS = 5

const POSTGRES_ENTRY =
  /^(?:base|global|log|pg_\w+(?:\.conf)?|PG_VERSION|post(?:gresql|master)\..+|current_logfiles|backup_\w+(?:\.old)?|\w+\.signal|server\.(?:crt|key))$/
/** Such as `.psql_history` in the database's home. */
const UNIMPORTANT_PATH = /(?:^|\/)(?:\.[^/]*_history|\.cache|lost\+found)(?:\/|$)/

const folderOf = (path: string): string => path.slice(0, path.lastIndexOf('/') + 1)

/** A server's data folder counts before an SQLite file, which may be the application's own. */
const findDatabase = (files: readonly VolumeFile[]): VolumeFile | undefined => {
  const marks = files
    .filter(({ database }) => database !== null)
    .toSorted((a, b) => folderOf(a.path).length - folderOf(b.path).length)
  return marks.find(({ database }) => database !== 'SQLite') ?? marks.toSorted((a, b) => b.bytes - a.bytes)[0]
}

const belongsTo = ({ path: mark, database }: VolumeFile, { path }: VolumeFile): boolean => {
  const withoutSuffix = (name: string): string => name.replace(/-(?:wal|shm|journal)$/, '')
  if (database === 'SQLite') return withoutSuffix(path) === withoutSuffix(mark)
  const folder = folderOf(mark)
  const [entry = ''] = path.slice(folder.length).split('/')
  return path.startsWith(folder) && (database !== 'PostgreSQL' || POSTGRES_ENTRY.test(entry))
}

/** Returns the topmost folder of a file that doesn't contain the database, or else the file. */
const topOf = (path: string, mark: string): string => {
  const parts = path.split('/')
  const depth = parts.findIndex((_, at) => !mark.startsWith(`${parts.slice(0, at + 1).join('/')}/`))
  return parts.slice(0, depth + 1).join('/')
}

/** Returns null if none of the files is a known database's. */
export const findOtherFiles = (files: readonly VolumeFile[]): OtherFiles | null => {
  const mark = findDatabase(files)
  if (mark === undefined) return null
  const others = files.filter(
    (file) => file.bytes > 0 && !belongsTo(mark, file) && !UNIMPORTANT_PATH.test(file.path),
  )
  const sizeOf = (some: readonly VolumeFile[]): number => some.reduce((sum, { bytes }) => sum + bytes, 0)
  const paths = [...Map.groupBy(others, ({ path }) => topOf(path, mark.path))]
    .map(([path, own]) => ({ path, bytes: sizeOf(own) }))
    .toSorted((a, b) => b.bytes - a.bytes)
    .map(({ path }) => path.slice(0, 400))
  return { paths: paths.slice(0, MAX_PATHS), bytes: sizeOf(others) }
}
