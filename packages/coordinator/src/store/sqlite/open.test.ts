import { existsSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { useTestDatabase } from '@drover/test/kit/coordinator/use-store.ts'
import Database from 'better-sqlite3'
import { describe, expect, it } from 'vitest'
import { readSetting, writeSetting } from '../settings.ts'
import { MIGRATIONS } from './migrations/index.ts'
import { openSqlite } from './open.ts'

const fixture = useTestDatabase('sqlite')
const raw = <T>(work: (database: Database.Database) => T): T => {
  const database = new Database(fixture.file)
  try {
    return work(database)
  } finally {
    database.close()
  }
}

describe('the database file', () => {
  it('the database uses WAL mode, file mode 0600 and only STRICT tables', async () => {
    const { db } = fixture.opened
    expect(statSync(fixture.file).mode & 0o777).toBe(0o600)
    expect(raw((database) => database.pragma('journal_mode', { simple: true }))).toBe('wal')
    const loose = raw((database) =>
      database
        .prepare(
          "SELECT name FROM pragma_table_list WHERE type = 'table' AND strict = 0 AND name NOT LIKE 'sqlite_%'",
        )
        .all(),
    )
    expect(loose).toEqual([])
    await expect(
      db
        .insertInto('wait')
        .values({ cluster: 'home', key: 'k', since: 'soon' as never })
        .execute(),
    ).rejects.toThrow('cannot store TEXT value in INTEGER column')
    await expect(
      db.insertInto('setting').values({ key: 'k', value: '{', json_version: 1 }).execute(),
    ).rejects.toThrow('CHECK constraint failed')
  })

  it('refuses a database written by a newer Drover and leaves it unchanged', async () => {
    await fixture.opened.close()
    raw((database) => database.pragma(`user_version = ${String(MIGRATIONS.length + 1)}`))
    await expect(openSqlite(fixture.file, { now: 2 })).rejects.toThrow('newer version of Drover')
    expect(raw((database) => database.pragma('user_version', { simple: true }))).toBe(MIGRATIONS.length + 1)
    raw((database) => database.pragma(`user_version = ${String(MIGRATIONS.length)}`))
    fixture.opened = await openSqlite(fixture.file, { now: 3 })
  })

  it("refuses a file that isn't a database and doesn't overwrite it", async () => {
    const other = join(fixture.folder, 'other.db')
    writeFileSync(other, 'a letter to a friend, which is not a database at all, of some length'.repeat(100))
    await expect(openSqlite(other, { now: 2 })).rejects.toThrow('not a database')
    expect(statSync(other).size).toBe(6800)
  })

  it('writes a readable backup before migrating', async () => {
    await writeSetting(fixture.opened.db, { key: 'join-token-pin/colour', value: 'green' })
    await fixture.opened.close()
    // Simulate a database from an older version by lowering its schema version.
    raw((database) => {
      for (const { name } of database
        .prepare(
          "SELECT name FROM sqlite_master WHERE type = 'table' AND name NOT LIKE 'sqlite_%' AND name <> 'setting'",
        )
        .all() as { name: string }[])
        database.exec(`DROP TABLE "${name}"`)
      database.exec('ALTER TABLE setting RENAME TO old_setting')
      database.pragma('user_version = 0')
    })
    fixture.opened = await openSqlite(fixture.file, { now: 77 })
    expect(await readSetting(fixture.opened.db, 'join-token-pin/colour')).toBeNull()
    const copy = readdirSync(fixture.folder).find((name) => name.includes('.before-'))
    expect(copy).toBe(`drover.db.before-${String(MIGRATIONS.length)}-77`)
    const kept = new Database(join(fixture.folder, copy ?? ''), { readonly: true })
    expect(kept.prepare("SELECT value FROM old_setting WHERE key = 'join-token-pin/colour'").all()).toEqual([
      { value: '"green"' },
    ])
    kept.close()
  })

  it('keeps the old schema and version when a migration fails halfway', async () => {
    await fixture.opened.close()
    raw((database) => {
      database.exec('DROP TABLE idempotency')
      database.pragma('user_version = 0')
    })
    await expect(openSqlite(fixture.file, { now: 5 })).rejects.toThrow('already exists')
    expect(raw((database) => database.pragma('user_version', { simple: true }))).toBe(0)
    expect(
      raw((database) =>
        database.prepare("SELECT count(*) AS n FROM sqlite_master WHERE name = 'idempotency'").get(),
      ),
    ).toEqual({ n: 0 })
    raw((database) => {
      database.exec('CREATE TABLE idempotency (key TEXT) STRICT')
      database.pragma(`user_version = ${String(MIGRATIONS.length)}`)
    })
    fixture.opened = await openSqlite(fixture.file, { now: 6 })
  })

  it('writes a complete backup while the database is open', async () => {
    await writeSetting(fixture.opened.db, { key: 'join-token-pin/colour', value: 'green' })
    const to = join(fixture.folder, 'copy.db')
    await fixture.opened.backup(to)
    const copy = await openSqlite(to, { now: 2 })
    expect(await readSetting(copy.db, 'join-token-pin/colour')).toBe('green')
    await copy.close()
    expect(existsSync(`${to}.before-${String(MIGRATIONS.length)}-2`)).toBe(false)
  })
})
