import { join } from 'node:path'
import { createMessage } from '@drover/protocol'
import { useTestDatabase } from '@drover/test/kit/coordinator/use-store.ts'
import Database from 'better-sqlite3'
import { sql } from 'kysely'
import { expect, it, onTestFinished, vi } from 'vitest'
import { readTableNames } from './catalog.ts'
import { copyDatabase, isEmptyDatabase } from './copy-database.ts'
import type { Db } from './db.ts'
import { appendEvent } from './events.ts'
import { insertionOrder } from './insertion-order.ts'
import { readSetting } from './settings.ts'
import { writeCopiedBackup } from './sqlite/backup.ts'
import { MIGRATIONS } from './sqlite/migrations/index.ts'
import { openSqlite } from './sqlite/open.ts'

const fixture = useTestDatabase()
const EVENT = { at: 1, said: createMessage('host.online', { host: 'a' }) }

const openFile = async (name: string): Promise<Db> => {
  const { db, close } = await openSqlite(join(fixture.folder, name), { now: 1 })
  onTestFinished(close)
  return db
}

const dump = async (db: Db): Promise<Record<string, unknown>> => {
  const tables: Record<string, unknown> = {}
  for (const table of await readTableNames(db))
    tables[table] = await db.selectFrom(table).selectAll().orderBy(insertionOrder(table)).execute()
  return tables
}

/** Gives every table a row, whose values fit all references and checks. */
const fillEveryTable = async (db: Db): Promise<void> => {
  const byName: Record<string, unknown> = { word: 'asked', hostname: 'a\0\x01é', cluster_uid: null }
  const byType: Record<string, unknown> = { TEXT: '"a"', INTEGER: 2 ** 40, BLOB: Buffer.from([0, 255]) }
  const columns = new Map((await db.introspection.getTables()).map((table) => [table.name, table.columns]))
  for (const table of await readTableNames(db)) {
    const values = (columns.get(table) ?? []).map(({ name, dataType }) => [
      name,
      name in byName ? byName[name] : byType[dataType],
    ])
    const row = { ...Object.fromEntries(values), ...(table === 'host' && { state: 'active' }) } as never
    await db.insertInto(table).values(row).execute()
  }
}

it('copies every table there and back unchanged, in more than one batch', async () => {
  const { db } = fixture.opened
  const source = await openFile('source.db')
  const back = await openFile('back.db')
  await fillEveryTable(source)
  await source.updateTable('forecast').set({ cluster_uid: null }).execute()
  const fences = Array.from({ length: 250 }, (_, value) => ({ resource: String(999 - value), value }))
  await source.insertInto('fence').values(fences).execute()
  expect(await copyDatabase(source, db)).toContainEqual({ table: 'fence', rows: 251 })
  await copyDatabase(db, back)
  expect(await dump(db)).toEqual(await dump(source))
  expect(await dump(back)).toEqual(await dump(source))
  expect((await appendEvent(db, EVENT)).seq).toBe(2 ** 40 + 1)
})

it('refuses a target with data unless told to replace it, and keeps event numbers that have expired', async () => {
  const { db } = fixture.opened
  const source = await openFile('source.db')
  await source
    .insertInto('cluster_identity')
    .values({ uid: 'home.2', name: 'home', first_event: 70 })
    .execute()
  await appendEvent(db, EVENT)
  await expect(copyDatabase(source, db)).rejects.toThrow("already has a coordinator's data")
  await copyDatabase(source, db, { replace: true })
  expect(await dump(db)).toEqual(await dump(source))
  expect((await appendEvent(db, EVENT)).seq).toBe(70)
})

it('stores nothing if a copied row reads back differently', async () => {
  const { db } = fixture.opened
  const target = await openFile('target.db')
  await db.insertInto('fence').values({ resource: 'a', value: 1 }).execute()
  await sql`create trigger spoil after insert on fence begin update fence set value = 2; end`.execute(target)
  await expect(copyDatabase(db, target)).rejects.toThrow('the copy of table fence differs')
  expect(await isEmptyDatabase(target)).toBe(true)
})

it("keeps querying the source while it reads a large table back, so that the source's snapshot doesn't time out", async () => {
  const { db } = fixture.opened
  const target = await openFile('target.db')
  const fences = Array.from({ length: 1_000 }, (_, value) => ({ resource: String(value), value }))
  await db.insertInto('fence').values(fences).execute()
  let queries = ''
  const logging = (one: Db, letter: string): Db =>
    one.withPlugin({
      transformQuery: ({ node }) => {
        if (node.kind === 'SelectQueryNode') queries += letter
        return node
      },
      transformResult: async ({ result }) => result,
    })
  await copyDatabase(logging(db, 's'), logging(target, 't'), { replace: true })
  expect(queries).not.toContain('tttttt')
})

it("a copied backup gets no integrity check, which would block the event loop until PostgreSQL's lock is lost", async () => {
  const pragma = vi.spyOn(Database.prototype, 'pragma')
  onTestFinished(() => pragma.mockRestore())
  const file = join(fixture.folder, 'copied.db')
  await writeCopiedBackup(file, (copy) => copyDatabase(fixture.opened.db, copy), {
    version: MIGRATIONS.length,
  })
  expect(JSON.stringify(pragma.mock.calls)).not.toContain('integrity_check')
})

it('a backup is a SQLite file with the same rows, and is marked as a backup', async () => {
  const { db, backup } = fixture.opened
  await appendEvent(db, EVENT)
  await backup(join(fixture.folder, 'backup.db'))
  const copy = await openFile('backup.db')
  expect({ ...(await dump(copy)), setting: [] }).toEqual({ ...(await dump(db)), setting: [] })
  expect([await readSetting(copy, 'is-backup'), await readSetting(db, 'is-backup')]).toEqual([true, null])
})
