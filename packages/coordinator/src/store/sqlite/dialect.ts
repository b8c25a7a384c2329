import type Database from 'better-sqlite3'
import {
  type DatabaseConnection,
  Kysely,
  SqliteAdapter,
  type SqliteDatabase,
  SqliteDriver,
  SqliteIntrospector,
  SqliteQueryCompiler,
} from 'kysely'
import type { Db } from '../db.ts'
import { type OnCommit, oneConnectionDriver } from '../one-connection-driver.ts'
import type { Schema } from '../schema.ts'

/** Makes Kysely leave connection queueing to the driver, which checks for a deadlock before it queues. */
class QueuingAdapter extends SqliteAdapter {
  override get supportsMultipleConnections(): boolean {
    return true
  }
}

const MAX_CACHED_STATEMENTS = 256

/** Reuses prepared statements. Preparing one costs more than running it, and holds memory until the next GC. */
const withStatementCache = (database: Database.Database): SqliteDatabase => {
  const statements = new Map<string, Database.Statement>()
  return {
    close: () => void database.close(),
    prepare: (sql) => {
      const cached = statements.get(sql)
      if (cached?.busy === false) return cached
      if (statements.size >= MAX_CACHED_STATEMENTS) statements.clear()
      const statement = database.prepare(sql)
      statements.set(sql, statement)
      return statement
    },
  }
}

class RollbackOnceDriver extends SqliteDriver {
  readonly #database: Database.Database
  constructor(database: Database.Database) {
    super({ database: withStatementCache(database) })
    this.#database = database
  }

  /** On a full disk SQLite has already rolled back, and a second rollback would hide the original error. */
  override async rollbackTransaction(connection: DatabaseConnection): Promise<void> {
    if (this.#database.inTransaction) await super.rollbackTransaction(connection)
  }
}

/** Returns the query builder for an open SQLite database. */
export const sqliteDb = (database: Database.Database, onCommit?: OnCommit): Db =>
  new Kysely<Schema>({
    dialect: {
      createAdapter: () => new QueuingAdapter(),
      createDriver: () => oneConnectionDriver(new RollbackOnceDriver(database), onCommit),
      createQueryCompiler: () => new SqliteQueryCompiler(),
      createIntrospector: (db) => new SqliteIntrospector(db),
    },
  })
