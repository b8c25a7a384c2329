import { existsSync, linkSync, renameSync, rmSync } from 'node:fs'
import Database from 'better-sqlite3'
import { DroverError, type Time } from '@drover/protocol'
import type { Db } from '../db.ts'
import { describeNewerDatabase, OLDEST_READER_QUERY } from '../oldest-reader.ts'
import type { SecretRow } from '../secrets.ts'
import { applyMigrations } from './apply-migrations.ts'
import { nativeBindingOption, markAsBackup } from './backup.ts'
import { sqliteDb } from './dialect.ts'
import { MIGRATIONS } from './migrations/index.ts'

/**
 * A summary by which the operator can recognize a database backup. `secret` is one of its secrets, for
 * testing the key-encryption key.
 */
export type DatabaseBackupSummary = {
  readonly hosts: number
  readonly clusters: readonly string[]
  readonly openRuns: readonly { readonly id: string; readonly cluster: string; readonly by: string }[]
  readonly openRollouts: readonly string[]
  /** The time of its last event, or null if it has none. */
  readonly newest: Time | null
  readonly secret: SecretRow | null
}

const withDatabase = <T>(
  file: string,
  nativeBinding: string | undefined,
  work: (raw: Database.Database) => T,
): T => {
  const raw = new Database(file, { fileMustExist: true, ...nativeBindingOption(nativeBinding) })
  try {
    return work(raw)
  } finally {
    raw.close()
  }
}

/**
 * Describes what is wrong with a database backup, as the end of a sentence. Returns null if it is intact and
 * this version can open it.
 */
const findProblem = (raw: Database.Database): string | null => {
  const result = raw.pragma('integrity_check(1)', { simple: true })
  if (result !== 'ok') return `is damaged: ${String(result)}`
  const version = Number(raw.pragma('user_version', { simple: true }))
  const tables = raw.prepare("select count(*) from sqlite_schema where name in ('host', 'setting', 'event')")
  if (version === 0 || tables.pluck().get() !== 3) return "isn't a database of a Drover coordinator"
  return version > MIGRATIONS.length
    ? `${describeNewerDatabase(version, raw.prepare(OLDEST_READER_QUERY).pluck().get())}: install that version first`
    : null
}

const OPEN_RUNS_QUERY =
  'select id, cluster, approved_by as "by" from run where ended_at is null order by cluster'

const OPEN_ROLLOUTS_QUERY =
  "select id from rollout where ended_at is null and body ->> 'state' in ('running', 'postponed') order by id"

/**
 * Validates a private copy of a database backup, merges its WAL into it and returns a summary. Throws if it
 * can't replace the database. `name` is the path that the operator gave, for error messages.
 */
export const inspectDatabaseBackup = (
  file: string,
  { name, nativeBinding }: { readonly name: string; readonly nativeBinding?: string | undefined },
): DatabaseBackupSummary =>
  withDatabase(file, nativeBinding, (raw) => {
    const fault = checkpointAndValidate(raw)
    if (fault !== null) throw new DroverError('request.invalid', `${name} ${fault}. Nothing was changed.`)
    const first = (sql: string): unknown => raw.prepare(sql).pluck().get()
    const hasRollouts = first("select count(*) from sqlite_schema where name = 'rollout'") === 1
    return {
      hosts: Number(first("select count(*) from host where state <> 'revoked'")),
      clusters: raw.prepare('select name from cluster order by name').pluck().all() as string[],
      openRuns: raw.prepare(OPEN_RUNS_QUERY).all() as DatabaseBackupSummary['openRuns'],
      openRollouts: hasRollouts ? (raw.prepare(OPEN_ROLLOUTS_QUERY).pluck().all() as string[]) : [],
      newest: first('select max(at) from event') as Time | null,
      secret: (raw.prepare('select * from secret limit 1').get() as SecretRow | undefined) ?? null,
    }
  })

const checkpointAndValidate = (raw: Database.Database): string | null => {
  try {
    raw.pragma('journal_mode = DELETE')
    return findProblem(raw)
  } catch (error) {
    if (error instanceof Database.SqliteError) return `isn't a complete database: ${error.message}`
    throw error
  }
}

/** Opens a private copy of a validated backup, and migrates it. */
export const openStagedBackup = (
  file: string,
  nativeBinding: string | undefined,
): Disposable & { readonly db: Db } => {
  withDatabase(file, nativeBinding, applyMigrations)
  const raw = new Database(file, nativeBindingOption(nativeBinding))
  return { db: sqliteDb(raw), [Symbol.dispose]: () => void raw.close() }
}

const EPOCH_QUERY = "select value from setting where key = 'epoch'"

/** Reads a database's epoch, after merging its WAL if it is intact. Returns null if the epoch can't be read. */
const checkpointAndReadEpoch = (file: string, nativeBinding: string | undefined): number | null => {
  try {
    return withDatabase(file, nativeBinding, (raw) => {
      if (raw.pragma('quick_check(1)', { simple: true }) === 'ok') raw.pragma('journal_mode = DELETE')
      return Number(raw.prepare(EPOCH_QUERY).pluck().get() ?? 0)
    })
  } catch (error) {
    if (error instanceof Database.SqliteError) return null
    throw error
  }
}

const raiseEpochTo = (file: string, epoch: number, nativeBinding: string | undefined): void =>
  withDatabase(file, nativeBinding, (raw) => {
    raw.pragma('synchronous = FULL')
    const write =
      'insert into setting (key, value) values (?, ?) on conflict (key) do update set value = excluded.value'
    if (Number(raw.prepare(EPOCH_QUERY).pluck().get() ?? 0) < epoch)
      raw.prepare(write).run('epoch', String(epoch))
  })

/**
 * Replaces a closed database with a validated backup, and keeps the previous one complete at `kept`. The
 * backup takes over the previous start counter (epoch), because hosts refuse a coordinator with a lower one.
 * Returns false if that counter can't be read.
 */
export const swapInDatabaseBackup = (
  staged: string,
  paths: { readonly database: string; readonly kept: string; readonly nativeBinding?: string | undefined },
): boolean => {
  const { database, kept, nativeBinding } = paths
  const epoch = existsSync(database) ? checkpointAndReadEpoch(database, nativeBinding) : null
  withDatabase(staged, nativeBinding, markAsBackup)
  if (epoch !== null) raiseEpochTo(staged, epoch, nativeBinding)
  for (const suffix of ['', '-wal'])
    if (existsSync(database + suffix)) linkSync(database + suffix, kept + suffix)
  // SQLite would apply a leftover WAL of the old database to the new one.
  for (const suffix of ['-wal', '-shm']) rmSync(database + suffix, { force: true })
  renameSync(staged, database)
  return epoch !== null
}
