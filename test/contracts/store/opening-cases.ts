import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { sql } from 'kysely'
import { expect, it, onTestFinished } from 'vitest'
import { readTableNames } from '../../../packages/coordinator/src/store/catalog.ts'
import type { Db } from '../../../packages/coordinator/src/store/db.ts'
import { FIRST_MIGRATION } from '../../../packages/coordinator/src/store/postgres/migrations/0009-first.ts'
import { oldestReaderSql } from '../../../packages/coordinator/src/store/oldest-reader.ts'
import { POSTGRES_SCHEMA_VERSION } from '../../../packages/coordinator/src/store/postgres/migrations/index.ts'
import { connectPostgres } from '../../../packages/coordinator/src/store/postgres/open.ts'
import { MIGRATIONS } from '../../../packages/coordinator/src/store/sqlite/migrations/index.ts'
import { openSqlite } from '../../../packages/coordinator/src/store/sqlite/open.ts'
import { freePort } from '../../kit/free-port.ts'
import { packagesLoadedBy } from '../../kit/loaded-packages.ts'
import type { TestPostgres } from '../../kit/postgres/index.ts'
import { createTestDatabase } from '../../kit/postgres/test-databases.ts'
import { contend } from './holders.ts'

/** Each query lists the columns, unique keys, foreign keys and named indexes, in the same words. */
const SQLITE_SCHEMA = sql<{ line: string }>`
with t as (select name from sqlite_schema where type = 'table' and name not like 'sqlite%')
select t.name || '.' || c.name || ' ' || lower(type) || iif("notnull" or pk, ' not null', '') || coalesce(' = ' || dflt_value, '') as line
  from t, pragma_table_info(t.name) c
union all select t.name || ' unique ' || (select group_concat(name, ',') from pragma_index_info(i.name))
  from t, pragma_index_list(t.name) i where "unique"
union all select t.name || ' unique ' || c.name from t, pragma_table_info(t.name) c
  where pk and not exists (select 1 from pragma_index_list(t.name) where origin = 'pk')
union all select t.name || ' references ' || "table" || iif(on_delete = 'CASCADE', ' cascade', '')
  from t, pragma_foreign_key_list(t.name)
union all select tbl_name || ' has ' || name from sqlite_schema where type in ('index', 'trigger') and sql is not null`

const POSTGRES_SCHEMA = sql<{ line: string }>`
select table_name || '.' || column_name || ' ' || replace(replace(data_type, 'bigint', 'integer'), 'bytea', 'blob')
  || case when data_type = 'text' and collation_name is distinct from 'C' then ' in the wrong order' else '' end
  || case is_nullable when 'NO' then ' not null' else '' end || coalesce(' = ' || replace(column_default, '::text', ''), '') as line
  from information_schema.columns where table_schema = 'public'
union all select indrelid::regclass || ' unique ' || (select string_agg(replace(attname, 'md5', 'action_key'), ',' order by attnum) from pg_attribute where attrelid = indexrelid)
  from pg_index where indisunique
union all select conrelid::regclass || ' references ' || confrelid::regclass || case confdeltype when 'c' then ' cascade' else '' end
  from pg_constraint where contype = 'f'
union all select indrelid::regclass || ' has ' || indexrelid::regclass from pg_index
  where indexrelid not in (select conindid from pg_constraint)
union all select tgrelid::regclass || ' has ' || tgname from pg_trigger where tgname like '%owner'`

const describeSchema = async (db: Db, query: typeof SQLITE_SCHEMA): Promise<string[]> => {
  const tables: readonly string[] = await readTableNames(db)
  const lines = (await query.execute(db)).rows.map(({ line }) => line)
  return lines
    .filter((line) => tables.includes(line.split(/[. ]/)[0] ?? '') && !line.includes('rowid'))
    .toSorted()
}

/** Returns the error with which even a waiting coordinator gives up. No part of it may have the password. */
export const refusalOf = async (url: string): Promise<string> => {
  const error = await contend(url).opening.catch((thrown: unknown) => thrown)
  expect(inspect(error, { showHidden: true })).not.toContain(new URL(url).password || 'no password')
  return String(error)
}

export const testOpening = (postgres: { readonly server: TestPostgres }): void => {
  it('a new database has the same schema, version and settings as on SQLite', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'drover-schema-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const sqlite = await openSqlite(join(folder, 'drover.db'), { now: 1 })
    onTestFinished(sqlite.close)
    const { db, close } = await connectPostgres(await createTestDatabase())
    onTestFinished(close)
    expect(POSTGRES_SCHEMA_VERSION).toBe(MIGRATIONS.length)
    expect(await describeSchema(db, POSTGRES_SCHEMA)).toEqual(await describeSchema(sqlite.db, SQLITE_SCHEMA))
    const settings = (one: Db) => one.selectFrom('setting').selectAll().orderBy('key').execute()
    expect(await settings(db)).toEqual(await settings(sqlite.db))
  })

  it('a database of schema 9 is migrated, and keeps its rows', async () => {
    const url = await postgres.server.createDatabase()
    await postgres.server.admin(
      `set role drover; ${FIRST_MIGRATION}; update drover_schema set version = 9;
      insert into api_token (id, digest, role, owner, created_at, expires_at)
      values ('a', 'a', 'operator', 'ci', 1780000000002, 0), ('b', 'b', 'admin', 'anna', 1780000000001, 0)`,
      url,
    )
    const { db, close } = await connectPostgres(url)
    onTestFinished(close)
    expect(await db.selectFrom('api_token').select(['owner', 'ssh']).orderBy('id').execute()).toEqual([
      { owner: 'ci', ssh: 0 },
      { owner: 'anna', ssh: 0 },
    ])
  })

  it.each([
    [/:\w+@/, ':hunter2@', /rejects the user drover or its password.\nCorrect/],
    [/:\w+@/, '@', /wants a password for drover.\nAdd it/],
    [/\w+$/, 'nothing', /CREATE DATABASE "nothing" OWNER "drover";/],
    [/$/, '?sslmode=require', /doesn't offer TLS.*\nSet ssl = on/],
    [/$/, '?options=-c%20default_transaction_read_only%3Don', /is read-only.\nCheck/],
    [/$/, '?options=-c%20search_path%3Dpg_catalog', /enough rights.*\n.*ALTER DATABASE/],
  ])('refuses a URL with %s changed to %s, and names the next step', async (part, changed, text) => {
    expect(await refusalOf(postgres.server.url.replace(part, changed))).toMatch(text)
  })

  it("pg isn't loaded until a connection is opened", () => {
    const module = new URL('../../../packages/coordinator/src/app/startup/open-database.ts', import.meta.url)
    expect(packagesLoadedBy(module).filter((name) => /^(?:pg|kysely)$/.test(name))).toEqual(['kysely'])
  })

  it('refuses a newer schema', async () => {
    const url = await createTestDatabase()
    await postgres.server.admin('update drover_schema set version = version + 1', url)
    await postgres.server.admin(oldestReaderSql('9.1.0'), url)
    expect(await refusalOf(url)).toContain('9.1.0 or later')
    expect(await refusalOf(url)).toMatch(/newer version of Drover.*\nInstall that version/)
    await expect(connectPostgres(url)).rejects.toThrow('newer version of Drover')
  })

  it('a command fails if nothing listens, while a coordinator waits until it is stopped', async () => {
    const url = `postgres://drover:hunter2@127.0.0.1:${String(await freePort())}/drover`
    await expect(connectPostgres(url)).rejects.toThrow(
      /isn't available .*ECONNREFUSED.*\nCheck that it is running/,
    )
    const stopped = new AbortController()
    const { opening } = contend(url, {
      signal: stopped.signal,
      onWaiting: () => stopped.abort(new Error('stopped')),
    })
    await expect(opening).rejects.toThrow('stopped')
  })

  it('warns about asynchronous commit, and turns it off for its own connection', async () => {
    const warnings: string[] = []
    const url = `${await createTestDatabase()}?options=-c%20synchronous_commit%3Doff`
    const { db } = await contend(url, { onWarning: (text) => void warnings.push(text) }).opening
    expect(warnings.join('\n')).toMatch(/has fsync = off.*\n.*has synchronous_commit = off/)
    expect((await sql`show synchronous_commit`.execute(db)).rows).toEqual([{ synchronous_commit: 'on' }])
  })
}
