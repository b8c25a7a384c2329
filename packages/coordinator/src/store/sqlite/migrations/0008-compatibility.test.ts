import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { API_LEVEL } from '@drover/protocol'
import Database from 'better-sqlite3'
import { expect, it, onTestFinished } from 'vitest'
import { readDefaultApiLevel } from '../../api-level.ts'
import { openSqlite } from '../open.ts'
import { MIGRATIONS } from './index.ts'

const run = (file: string, sql: string): void => void new Database(file).exec(sql).close()

it.each([
  { schema: 0, level: API_LEVEL },
  { schema: 1, level: 1 },
  { schema: 6, level: 2 },
])(
  'a database of schema $schema gets API level $level, also when its upgrade was cut short',
  async ({ schema, level }) => {
    const folder = mkdtempSync(join(tmpdir(), 'drover-level-'))
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
    const file = join(folder, 'drover.db')
    run(file, `${MIGRATIONS.slice(0, schema).join(';')}; PRAGMA user_version = ${String(schema)}`)
    // With this trigger in its way, the first start gets no further than schema 7.
    const obstacle =
      "CREATE TRIGGER stop BEFORE INSERT ON setting WHEN NEW.key = 'api-level' BEGIN SELECT RAISE(ABORT, 'cut'); END"
    if (schema > 0) {
      run(file, obstacle)
      await expect(openSqlite(file, { now: 1 })).rejects.toThrow('cut')
      run(file, 'DROP TRIGGER stop')
    }
    const { db, close } = await openSqlite(file, { now: 2 })
    onTestFinished(close)
    expect(await readDefaultApiLevel(db)).toBe(level)
  },
)
