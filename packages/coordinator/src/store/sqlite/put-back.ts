import { existsSync, linkSync, renameSync, rmSync } from 'node:fs'
import Database from 'better-sqlite3'
import { DroverError, type Time } from '@drover/protocol'
import type { SecretRow } from '../secrets.ts'
import { bindingOption, markAsBackup } from './backup.ts'
import { MIGRATIONS } from './migrations/index.ts'

/**
 * A summary by which the operator can recognize a database backup. `secret` is one of its secrets, for
 * testing the key-encryption key.
 */
export type CopyContents = {
  readonly hosts: number
  readonly clusters: readonly string[]
  readonly openRuns: readonly { readonly id: string; readonly cluster: string; readonly by: string }[]
  /** The time of its last event, or null if it has none. */
  readonly newest: Time | null
  readonly secret: SecretRow | null
}

const withDatabase = <T>(
  file: string,
  nativeBinding: string | undefined,
  work: (raw: Database.Database) => T,
): T => {
  const raw = new Database(file, { fileMustExist: true, ...bindingOption(nativeBinding) })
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
const faultOf = (raw: Database.Database): string | null => {
  const answer = raw.pragma('integrity_check(1)', { simple: true })
  if (answer !== 'ok') return `is damaged: ${String(answer)}`
  const version = Number(raw.pragma('user_version', { simple: true }))
  const tables = raw.prepare("select count(*) from sqlite_schema where name in ('host', 'setting', 'event')")
  if (version === 0 || tables.pluck().get() !== 3) return "isn't a database of a Drover coordinator"
  return version > MIGRATIONS.length
    ? `was written by a newer version of Drover (schema ${String(version)}): install that version first`
    : null
}

const OPEN_RUNS = 'select id, cluster, approved_by as "by" from run where ended_at is null order by cluster'

/**
 * Validates a private copy of a database backup, merges its WAL into it and returns a summary. Throws if it
 * can't replace the database. `name` is the path that the operator gave, for error messages.
 */
export const readCopy = (
  file: string,
  { name, nativeBinding }: { readonly name: string; readonly nativeBinding?: string | undefined },
): CopyContents =>
  withDatabase(file, nativeBinding, (raw) => {
    const fault = oneOrFault(raw)
    if (fault !== null) throw new DroverError('request.invalid', `${name} ${fault}. Nothing was changed.`)
    const first = (sql: string): unknown => raw.prepare(sql).pluck().get()
    return {
      hosts: Number(first("select count(*) from host where state <> 'revoked'")),
      clusters: raw.prepare('select name from cluster order by name').pluck().all() as string[],
      openRuns: raw.prepare(OPEN_RUNS).all() as CopyContents['openRuns'],
      newest: first('select max(at) from event') as Time | null,
      secret: (raw.prepare('select * from secret limit 1').get() as SecretRow | undefined) ?? null,
    }
  })

const oneOrFault = (raw: Database.Database): string | null => {
  try {
    raw.pragma('journal_mode = DELETE')
    return faultOf(raw)
  } catch (error) {
    if (error instanceof Database.SqliteError) return `isn't a whole database: ${error.message}`
    throw error
  }
}

const EPOCH = "select value from setting where key = 'epoch'"

/**
 * Reads a database's epoch, after merging its WAL if it is intact. Returns null if the epoch can't be read.
 */
const settle = (file: string, nativeBinding: string | undefined): number | null => {
  try {
    return withDatabase(file, nativeBinding, (raw) => {
      if (raw.pragma('quick_check(1)', { simple: true }) === 'ok') raw.pragma('journal_mode = DELETE')
      return Number(raw.prepare(EPOCH).pluck().get() ?? 0)
    })
  } catch (error) {
    if (error instanceof Database.SqliteError) return null
    throw error
  }
}

const raiseTo = (file: string, epoch: number, nativeBinding: string | undefined): void =>
  withDatabase(file, nativeBinding, (raw) => {
    raw.pragma('synchronous = FULL')
    const write =
      'insert into setting (key, value) values (?, ?) on conflict (key) do update set value = excluded.value'
    if (Number(raw.prepare(EPOCH).pluck().get() ?? 0) < epoch) raw.prepare(write).run('epoch', String(epoch))
  })

/**
 * Replaces a closed database with a validated backup, and keeps the previous one complete at `kept`. The
 * backup continues from the previous epoch, so that hosts accept its orders. Returns false if that epoch
 * can't be read.
 */
export const putBack = (
  fresh: string,
  place: { readonly database: string; readonly kept: string; readonly nativeBinding?: string | undefined },
): boolean => {
  const { database, kept, nativeBinding } = place
  const epoch = existsSync(database) ? settle(database, nativeBinding) : null
  withDatabase(fresh, nativeBinding, markAsBackup)
  if (epoch !== null) raiseTo(fresh, epoch, nativeBinding)
  for (const end of ['', '-wal']) if (existsSync(database + end)) linkSync(database + end, kept + end)
  // SQLite would apply a leftover WAL of the old database to the new one.
  for (const end of ['-wal', '-shm']) rmSync(database + end, { force: true })
  renameSync(fresh, database)
  return epoch !== null
}
