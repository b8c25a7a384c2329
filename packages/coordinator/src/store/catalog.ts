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

/** Reads about how much space the store takes, and so how large a database backup will be. */
export const readDatabaseBytes = async (db: Db): Promise<number> => {
  const bytes = isPostgres(db)
    ? sql<number>`(select sum(pg_total_relation_size(oid))::bigint from ${POSTGRES_TABLES})`
    : sql<number>`(select page_count * page_size from pragma_page_count, pragma_page_size)`
  return (await db.selectNoFrom(bytes.as('bytes')).executeTakeFirstOrThrow()).bytes
}
