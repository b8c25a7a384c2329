import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { API_LEVEL } from '@drover/protocol'
import Database from 'better-sqlite3'
import { expect, it, onTestFinished } from 'vitest'
import { openSqlite } from '../open.ts'
import { MIGRATIONS } from './index.ts'

const run = (file: string, sql: string): void => void new Database(file).exec(sql).close()

/** Creates a database as the release with this schema version left it. */
const databaseOf = (schema: number): string => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-level-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const file = join(folder, 'drover.db')
  run(file, `${MIGRATIONS.slice(0, schema).join(';')}; PRAGMA user_version = ${String(schema)}`)
  return file
}

const levelAfterStart = async (file: string): Promise<number> => {
  const { db, close } = await openSqlite(file, { now: 2 })
  const row = await db.selectFrom('setting').select('value').where('key', '=', 'api-level').executeTakeFirst()
  await close()
  return Number(row?.value)
}

it('a new installation stores the newest API level, so that a later release does not raise it', async () => {
  const file = databaseOf(0)
  await levelAfterStart(file)
  const raw = new Database(file)
  onTestFinished(() => void raw.close())
  expect(raw.prepare("SELECT value FROM setting WHERE key = 'api-level'").pluck().get()).toBe(
    String(API_LEVEL),
  )
})

it.each([
  { schema: 1, level: 1 },
  { schema: 6, level: 2 },
])('schema $schema gets API level $level, even if its upgrade was interrupted', async ({ schema, level }) => {
  const file = databaseOf(schema)
  // This trigger makes the first startup fail after schema 7.
  run(
    file,
    "CREATE TRIGGER stop BEFORE INSERT ON setting WHEN NEW.key = 'api-level' BEGIN SELECT RAISE(ABORT, 'cut'); END",
  )
  await expect(openSqlite(file, { now: 1 })).rejects.toThrow('cut')
  run(file, 'DROP TRIGGER stop')
  expect(await levelAfterStart(file)).toBe(level)
})
