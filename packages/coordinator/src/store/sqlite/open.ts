import { chmodSync, existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import Database from 'better-sqlite3'
import { DroverError } from '@drover/protocol'
import type { OpenedDatabase } from '../db.ts'
import { isDiskFault } from '../is-disk-fault.ts'
import { describeNewerDatabase, OLDEST_READER_QUERY } from '../oldest-reader.ts'
import type { OnCommit } from '../one-connection-driver.ts'
import { markAsBackup, nativeBindingOption, type SqliteSource, writeSqliteBackup } from './backup.ts'
import { sqliteDb } from './dialect.ts'
import { applyMigrations } from './apply-migrations.ts'
import { MIGRATIONS } from './migrations/index.ts'

/** Shrinks a file that is mostly free pages, because each backup would copy them too. */
const shrinkIfSparse = (raw: Database.Database): void => {
  const pagesOf = (pragma: string): number => raw.pragma(pragma, { simple: true }) as number
  if (pagesOf('freelist_count') <= pagesOf('page_count') / 2) return
  try {
    raw.exec('VACUUM; PRAGMA wal_checkpoint(TRUNCATE)')
  } catch (error) {
    if (!isDiskFault(error)) throw error
  }
}

/** Applies the pending migrations. An existing database is backed up first. */
const migrateDatabase = async (
  source: SqliteSource,
  options: { readonly file: string; readonly fresh: boolean; readonly now: number },
): Promise<void> => {
  const { raw } = source
  const version = raw.pragma('user_version', { simple: true }) as number
  if (version > MIGRATIONS.length) {
    const problem = describeNewerDatabase(version, raw.prepare(OLDEST_READER_QUERY).pluck().get())
    throw new DroverError('internal', `${options.file} ${problem}: install that version`)
  }
  if (version === MIGRATIONS.length) return
  if (!options.fresh)
    await writeSqliteBackup(
      source,
      `${options.file}.before-${String(MIGRATIONS.length)}-${String(options.now)}`,
    )
  applyMigrations(raw)
  shrinkIfSparse(raw)
}

export type { OpenedDatabase }

/** `now` is in milliseconds, `nativeBinding` is for bundles, and `onCommit` is for tests. */
export type OpenDatabaseOptions = {
  readonly now: number
  readonly nativeBinding?: string
  readonly onCommit?: OnCommit
}

const PRAGMAS = [
  'journal_mode = WAL',
  'synchronous = FULL',
  'foreign_keys = ON',
  'trusted_schema = OFF',
  'busy_timeout = 5000',
  'mmap_size = 0',
  'cell_size_check = ON',
]

/**
 * Opens or creates the database file, verifies that WAL mode and full sync are on, and migrates it after
 * taking a backup.
 */
export const openSqlite = async (file: string, options: OpenDatabaseOptions): Promise<OpenedDatabase> => {
  const fresh = !existsSync(file)
  const raw = new Database(file, nativeBindingOption(options.nativeBinding))
  const source = { raw, nativeBinding: options.nativeBinding }
  chmodSync(file, 0o600)
  for (const pragma of PRAGMAS) raw.pragma(pragma)
  assertDurable(raw, file)
  if (!fresh) assertIntact(raw, file)
  await migrateDatabase(source, { file, fresh, now: options.now })
  const db = sqliteDb(raw, options.onCommit)
  const backup = async (to: string): Promise<void> => writeSqliteBackup(source, to, markAsBackup)
  const close = (): Promise<void> => db.destroy()
  return { db, backup, close, [Symbol.asyncDispose]: close }
}

const assertDurable = (raw: Database.Database, file: string): void => {
  const mode = raw.pragma('journal_mode', { simple: true })
  const sync = raw.pragma('synchronous', { simple: true })
  if (mode !== 'wal' || sync !== 2)
    throw new DroverError(
      'storage.full',
      `${file} can't be opened safely (journal ${String(mode)}, synchronous ${String(sync)})`,
    )
}

const assertIntact = (raw: Database.Database, file: string): void => {
  const result = raw.pragma('quick_check(1)', { simple: true })
  if (result !== 'ok')
    throw new DroverError(
      'internal',
      `${file} is damaged: ${String(result)}. Nothing was changed. Replace it with a backup: sudo drover-coordinator restore ${join(dirname(file), 'backups')}/FILE`,
    )
}
