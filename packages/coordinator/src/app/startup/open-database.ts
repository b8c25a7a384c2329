import { existsSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { DataDir } from '../../system/data-dir.ts'
import { dataFileError } from '../../system/data-file-error.ts'
import { isEmptyDatabase } from '../../store/copy-database.ts'
import { readDatabaseUrl } from '../../store/database-url.ts'
import type { Db, OpenedDatabase } from '../../store/db.ts'
import { POSTGRES_SCHEMA_VERSION } from '../../store/postgres/migrations/index.ts'
import { connectPostgres, openPostgres, type PostgresOptions } from '../../store/postgres/open.ts'
import { readSetting } from '../../store/settings.ts'
import { openSqlite, type OpenDatabaseOptions } from '../../store/sqlite/open.ts'

/** How to wait for PostgreSQL's lock, and what to do when it is lost. SQLite ignores it. */
export type LockOptions = Pick<PostgresOptions, 'onWaiting' | 'onLost' | 'onWarning' | 'signal' | 'timing'>

/**
 * Opens the coordinator's database, of the kind that its settings select. The coordinator itself passes
 * `lock`. Without it, the database is opened for a command, which may run beside an active coordinator.
 */
export const openDatabase = async (
  home: DataDir,
  options: OpenDatabaseOptions & { readonly lock?: LockOptions },
): Promise<OpenedDatabase> => {
  const url = readDatabaseUrl(home)
  if (url === undefined) return openSqliteDatabase(home, options)
  const postgres = postgresOptionsOf(home, options)
  const opened = await (options.lock === undefined
    ? connectPostgres(url, postgres)
    : openPostgres(url, { ...postgres, ...options.lock }))
  try {
    await assertNotStartingOver(home, opened.db)
    return opened
  } catch (error) {
    await opened.close()
    throw error
  }
}

const postgresOptionsOf = (
  { database }: DataDir,
  { now, nativeBinding, onCommit }: OpenDatabaseOptions,
): PostgresOptions => ({
  nativeBinding,
  liveFile: database,
  ...(onCommit === undefined ? {} : { onCommit }),
  beforeMigration: (backup) => backup(`${database}.before-${String(POSTGRES_SCHEMA_VERSION)}-${String(now)}`),
})

/**
 * Refuses an unused PostgreSQL database if the data directory shows that the coordinator had data before. A
 * typo in the database URL can cause this.
 */
const assertNotStartingOver = async ({ root, database, backups }: DataDir, db: Db): Promise<void> => {
  if ((await readSetting(db, 'epoch')) !== null || !(await isEmptyDatabase(db))) return
  const isOnSqlite = !isMissingOrEmpty(database)
  const newest = newestBackupIn(backups)
  if (!isOnSqlite && newest === null) return
  const fill = isOnSqlite
    ? 'sudo drover-coordinator migrate'
    : `sudo drover-coordinator restore ${String(newest)}`
  throw dataFileError(
    root,
    "has a coordinator's data, but its PostgreSQL database is empty",
    `Check the database URL. To fill that database: ${fill}
To start without hosts and clusters instead, move ${isOnSqlite ? `${database} and ` : ''}${backups} away.`,
  )
}

const assertNotOnPostgres = (home: DataDir): void => {
  if (existsSync(home.sharedRevisions) && isMissingOrEmpty(home.database))
    throw dataFileError(
      home.root,
      'belongs to an installation on PostgreSQL, but the database URL is missing',
      `Set DROVER_DATABASE_URL again, or put {"url": "postgres://…"} into ${home.root}/database.json, with mode 0600.`,
    )
}

/**
 * Opens the data directory's SQLite file. If it is damaged, the error names the database backup to restore. A
 * missing or empty file is also refused when backups exist, because SQLite would silently start a new
 * database without hosts and clusters.
 */
export const openSqliteDatabase = async (
  home: DataDir,
  options: OpenDatabaseOptions,
): Promise<OpenedDatabase> => {
  const { database, backups } = home
  const newest = newestBackupIn(backups)
  const restoreHint = `Restore a backup: sudo drover-coordinator restore ${newest ?? `${backups}/FILE`}`
  assertNotOnPostgres(home)
  if (newest !== null && isMissingOrEmpty(database) && isMissingOrEmpty(`${database}-wal`))
    throw dataFileError(
      database,
      existsSync(database) ? 'is empty' : 'is missing',
      `${restoreHint}\nTo start without hosts and clusters instead, move ${backups} away.`,
    )
  try {
    return await openSqlite(database, options)
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException
    if (!/^SQLITE_(?:CORRUPT|NOTADB)/.test(code)) throw error
    throw dataFileError(database, `is damaged (${message})`, restoreHint)
  }
}

const isMissingOrEmpty = (file: string): boolean => !existsSync(file) || statSync(file).size === 0

const newestBackupIn = (folder: string): string | null => {
  if (!existsSync(folder)) return null
  const found = readdirSync(folder)
    .filter((name) => name.endsWith('.db'))
    .map((name) => ({ path: join(folder, name), at: statSync(join(folder, name)).mtimeMs }))
    .toSorted((a, b) => b.at - a.at)
  return found[0]?.path ?? null
}
