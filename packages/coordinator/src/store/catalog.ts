import { stat } from 'node:fs/promises'
import { PostgresAdapter, sql } from 'kysely'
import type { Db } from './db.ts'
import type { Schema } from './schema.ts'

export const isPostgres = (db: Db): boolean => db.getExecutor().adapter instanceof PostgresAdapter

/** The tables for the lock and for shared files have no `rowid`, and aren't part of the store. */
const POSTGRES_TABLES = sql`pg_class where relkind = 'r' and pg_table_is_visible(oid)
  and oid in (select attrelid from pg_attribute where attname = 'rowid')`

const SQLITE_TABLES = sql`sqlite_schema where type = 'table' and name not like 'sqlite%'`

/** Lists the tables of the store in the database's schema version, in the order of their creation. */
export const readTableNames = async (db: Db): Promise<(keyof Schema)[]> => {
  const names = isPostgres(db)
    ? sql`select relname::text as name from ${POSTGRES_TABLES} order by oid`
    : sql`select name from ${SQLITE_TABLES} order by rowid`
  const rows = await db
    .selectFrom(sql<{ name: keyof Schema }>`(${names})`.as('tables'))
    .select('name')
    .execute()
  return rows.map(({ name }) => name)
}

type Deps = { readonly db: Db; readonly dataDir: { readonly database: string } }

/** Reads about how much space the store takes, and so how large a database backup will be. */
export const readDatabaseBytes = async ({ db, dataDir }: Deps): Promise<number> => {
  if (!isPostgres(db)) return (await stat(dataDir.database)).size
  const bytes = sql<number>`(select sum(pg_total_relation_size(oid)) from ${POSTGRES_TABLES})`
  return (await db.selectNoFrom(bytes.as('bytes')).executeTakeFirstOrThrow()).bytes
}
