import type { FoundFile } from '../files.ts'

/**
 * File names that identify a database. SQLite's patterns catch encrypted databases, which have no SQLite
 * header.
 */
const DATABASE_FILES = [
  [/^PG_VERSION$/, 'PostgreSQL'],
  [/^(?:ibdata1|aria_log_control)$/, 'MySQL or MariaDB'],
  [/^WiredTiger(?:\.wt)?$/, 'MongoDB'],
  [/-wal$|\.sqlite3?$/, 'SQLite'],
  [/^MANIFEST-\d+$/, 'LevelDB or RocksDB'],
  [/^dump\.rdb$|\.aof(?:\.manifest)?$/, 'Redis'],
] as const

const SQLITE_HEADER = 'SQLite format 3\0'
const SQLITE_MIN_PAGE_BYTES = 512

/**
 * Checks for the SQLite header. A database consists of whole pages, so checking the size first avoids opening
 * most other files.
 */
const isSqlite = ({ bytes, readStart }: FoundFile): boolean =>
  bytes > 0 && bytes % SQLITE_MIN_PAGE_BYTES === 0 && readStart(SQLITE_HEADER.length) === SQLITE_HEADER

export const databaseNamedBy = (name: string): string | null =>
  DATABASE_FILES.find(([pattern]) => pattern.test(name))?.[1] ?? null

/** Names the database that a file belongs to, or returns null. */
export const databaseOf = (file: FoundFile): string | null =>
  databaseNamedBy(file.name) ?? (isSqlite(file) ? 'SQLite' : null)
