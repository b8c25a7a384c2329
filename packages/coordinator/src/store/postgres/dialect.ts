import {
  type CompiledQuery,
  type DatabaseConnection,
  type Driver,
  HandleEmptyInListsPlugin,
  Kysely,
  PostgresAdapter,
  PostgresIntrospector,
  PostgresQueryCompiler,
  type QueryResult,
  replaceWithNoncontingentExpression,
} from 'kysely'
import type { QueryResult as PgResult } from 'pg'
import type { Db } from '../db.ts'
import { isRead, type OnCommit, oneConnectionDriver } from '../one-connection-driver.ts'
import type { Schema } from '../schema.ts'
import { detailOf } from './explain-error.ts'
import type { Session } from './session.ts'

/**
 * `epoch` is the number that the active coordinator got when it took the lock. It is omitted for a connection
 * that doesn't hold the lock.
 */
type DriverOptions = { readonly epoch?: number; readonly onCommit?: OnCommit | undefined }

class QueryCompiler extends PostgresQueryCompiler {
  /** Lets an integer column be compared with a fraction or a huge number, as SQLite does. */
  protected override appendValue(value: unknown): void {
    super.appendValue(value)
    if (typeof value === 'number' && !Number.isSafeInteger(value)) this.append('::numeric')
  }
}

const toResult = <R>({
  rows,
  fields,
  rowCount,
  command,
}: PgResult<Record<string, unknown>>): QueryResult<R> => ({
  // As in SQLite, `*` doesn't include the insertion order.
  rows: (fields.some(({ name }) => name === 'rowid')
    ? rows.map(({ rowid: _rowid, ...row }) => row)
    : rows) as R[],
  ...(command === 'SELECT' ? {} : { numAffectedRows: BigInt(rowCount ?? 0) }),
})

/**
 * Begins a transaction that may write, and checks the epoch. The epoch's row stays locked until the
 * transaction ends, so another coordinator can't raise the epoch between the check and the commit.
 */
const beginFenced = async (session: Session, epoch: number): Promise<void> => {
  const check = `begin; select from drover_lock where epoch = ${String(epoch)} for share`
  const results = await session.query(check).catch(async (error: unknown) => {
    await rollBack(session)
    throw error
  })
  if ((results as unknown as PgResult[])[1]?.rowCount !== 1)
    throw session.lose('another coordinator has taken over')
}

/**
 * Commits, and drops the session if the commit fails. Callers assume that an error means nothing was stored,
 * but the outcome of a failed commit is unknown.
 */
const commit = (session: Session): Promise<void> =>
  session.query('commit').then(
    () => undefined,
    (error: unknown) => Promise.reject(session.lose(`a commit failed: ${detailOf(error)}`)),
  )

/** Never throws, because a second error would hide the error that caused the rollback. */
const rollBack = async (session: Session): Promise<void> => {
  await session.query('rollback').catch((error: unknown) => session.lose(detailOf(error)))
}

const fencedDriver = (session: Session, epoch: number | undefined): Driver => {
  let isInTransaction = false
  const begin = async (): Promise<void> => {
    if (epoch === undefined) await session.query('begin')
    else await beginFenced(session, epoch)
  }
  const connection: DatabaseConnection = {
    executeQuery: async <R>(query: CompiledQuery): Promise<QueryResult<R>> => {
      const execute = async () => toResult<R>(await session.query(query.sql, query.parameters))
      if (isInTransaction || isRead(query)) return execute()
      await begin()
      const result = await execute().catch(async (error: unknown) => {
        await rollBack(session)
        throw error
      })
      await commit(session)
      return result
    },
    streamQuery: () => {
      throw new Error("the store doesn't stream queries")
    },
  }
  return {
    init: async () => undefined,
    acquireConnection: async () => connection,
    beginTransaction: async (_, { accessMode }) => {
      if (accessMode === 'read only') await session.query('begin isolation level repeatable read, read only')
      else await begin()
      isInTransaction = true
    },
    commitTransaction: () => commit(session).finally(() => (isInTransaction = false)),
    rollbackTransaction: () => rollBack(session).finally(() => (isInTransaction = false)),
    releaseConnection: async () => undefined,
    destroy: session.close,
  }
}

/**
 * Returns the query builder for a session. Every write checks the epoch first, even a single statement
 * outside a transaction.
 */
export const postgresDb = (session: Session, { epoch, onCommit }: DriverOptions = {}): Db =>
  new Kysely<Schema>({
    dialect: {
      createAdapter: () => new PostgresAdapter(),
      createDriver: () => oneConnectionDriver(fencedDriver(session, epoch), onCommit),
      createQueryCompiler: () => new QueryCompiler(),
      createIntrospector: (db) => new PostgresIntrospector(db),
    },
    // Queries may contain an empty `in ()` list, which SQLite accepts but PostgreSQL rejects.
    plugins: [new HandleEmptyInListsPlugin({ strategy: replaceWithNoncontingentExpression })],
  })
