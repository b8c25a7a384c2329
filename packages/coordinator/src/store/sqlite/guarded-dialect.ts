import type Database from 'better-sqlite3'
import {
  type CompiledQuery,
  type DatabaseConnection,
  type DialectAdapter,
  type Driver,
  type QueryResult,
  SqliteAdapter,
  SqliteDialect,
} from 'kysely'
import { assertOutsideTransaction } from '../transact.ts'

/**
 * Called before and after each commit of a transaction or a single write. Tests use it to kill the process
 * there.
 */
export type OnCommit = (when: 'before' | 'after') => void

/**
 * A Kysely SQLite dialect that rejects queries that would deadlock waiting for their own transaction's
 * connection.
 */
export class DeadlockGuardDialect extends SqliteDialect {
  readonly #database: Database.Database
  readonly #onCommit: OnCommit
  /** `onCommit` is for tests. */
  constructor(database: Database.Database, onCommit: OnCommit = () => undefined) {
    super({ database })
    this.#database = database
    this.#onCommit = onCommit
  }

  /** Makes Kysely leave connection queueing to this driver, which checks for a deadlock before it queues. */
  override createAdapter(): DialectAdapter {
    return new QueuingAdapter()
  }

  override createDriver(): Driver {
    return guardedDriver(super.createDriver(), this.#database, this.#onCommit)
  }
}

class QueuingAdapter extends SqliteAdapter {
  override get supportsMultipleConnections(): boolean {
    return true
  }
}

const guardedDriver = (driver: Driver, database: Database.Database, onCommit: OnCommit): Driver => {
  const transactions = new WeakSet<DatabaseConnection>()
  const own = new WeakMap<DatabaseConnection, DatabaseConnection>()
  const queue = createQueue()
  const real = (connection: DatabaseConnection): DatabaseConnection => own.get(connection) ?? connection
  return {
    init: () => driver.init(),
    acquireConnection: async () => {
      assertOutsideTransaction()
      await queue.enter()
      const connection = await driver.acquireConnection()
      const watched: DatabaseConnection = watch(connection, {
        onCommit,
        isInTransaction: () => transactions.has(watched),
      })
      own.set(watched, connection)
      return watched
    },
    beginTransaction: async (connection, settings) => {
      transactions.add(connection)
      await driver.beginTransaction(real(connection), settings)
    },
    commitTransaction: async (connection) => {
      onCommit('before')
      await driver.commitTransaction(real(connection))
      transactions.delete(connection)
      onCommit('after')
    },
    rollbackTransaction: async (connection) => {
      transactions.delete(connection)
      // On a full disk SQLite has already rolled back, and a second rollback would hide the original error.
      if (database.inTransaction) await driver.rollbackTransaction(real(connection))
    },
    releaseConnection: async (connection) => {
      await driver.releaseConnection(real(connection))
      queue.leave()
    },
    destroy: () => driver.destroy(),
  }
}

/** A first-in, first-out mutex. */
const createQueue = (): { readonly enter: () => Promise<void>; readonly leave: () => void } => {
  const waiting: (() => void)[] = []
  let isTaken = false
  return {
    enter: async () => {
      if (isTaken) await new Promise<void>((resolve) => void waiting.push(resolve))
      isTaken = true
    },
    leave: () => {
      const next = waiting.shift()
      if (next === undefined) isTaken = false
      else next()
    },
  }
}

type WatchOptions = { readonly onCommit: OnCommit; readonly isInTransaction: () => boolean }

const watch = (
  connection: DatabaseConnection,
  { onCommit, isInTransaction }: WatchOptions,
): DatabaseConnection => ({
  executeQuery: async <R>(query: CompiledQuery): Promise<QueryResult<R>> => {
    if (query.query.kind === 'SelectQueryNode' || isInTransaction()) return connection.executeQuery<R>(query)
    onCommit('before')
    const result = await connection.executeQuery<R>(query)
    onCommit('after')
    return result
  },
  streamQuery: (query, chunkSize) => connection.streamQuery(query, chunkSize),
})
