import type { CompiledQuery, DatabaseConnection, Driver, QueryResult } from 'kysely'
import { assertOutsideTransaction } from './transact.ts'

/**
 * Called before and after each commit of a transaction or a single write. Tests use it to kill the process
 * there.
 */
export type OnCommit = (when: 'before' | 'after') => void

/** Whether a query can't write. Raw SQL and a WITH clause count as writes. */
export const isRead = ({ query }: CompiledQuery): boolean =>
  query.kind === 'SelectQueryNode' && query.with === undefined

/** `failure` is the error of the transaction's first failed statement. */
type OpenTransaction = { failure?: { readonly error: unknown } }

/**
 * Wraps a driver that has one connection, so that both databases behave alike. Callers get the connection in
 * the order in which they asked, and a query that would wait for its own transaction is rejected. After a
 * failed statement, the rest of its transaction and the commit fail with the same error, even if it was
 * caught.
 */
export const oneConnectionDriver = (driver: Driver, onCommit: OnCommit = () => undefined): Driver => {
  const queue = createQueue()
  let inner: DatabaseConnection
  let transaction: OpenTransaction | null = null
  const connection: DatabaseConnection = {
    executeQuery: async <R>(query: CompiledQuery): Promise<QueryResult<R>> => {
      if (transaction !== null) return executeIn(transaction, () => inner.executeQuery<R>(query))
      if (isRead(query)) return inner.executeQuery<R>(query)
      onCommit('before')
      const result = await inner.executeQuery<R>(query)
      onCommit('after')
      return result
    },
    streamQuery: (query, chunkSize) => inner.streamQuery(query, chunkSize),
  }
  return {
    init: async () => {
      await driver.init()
      inner = await driver.acquireConnection()
    },
    acquireConnection: async () => {
      assertOutsideTransaction()
      await queue.enter()
      return connection
    },
    beginTransaction: async (_, settings) => {
      await driver.beginTransaction(inner, settings)
      transaction = {}
    },
    commitTransaction: async () => {
      if (transaction?.failure !== undefined) throw transaction.failure.error
      onCommit('before')
      await driver.commitTransaction(inner)
      transaction = null
      onCommit('after')
    },
    rollbackTransaction: async () => {
      transaction = null
      await driver.rollbackTransaction(inner)
    },
    releaseConnection: async () => queue.leave(),
    destroy: () => driver.destroy(),
  }
}

const executeIn = async <T>(transaction: OpenTransaction, execute: () => Promise<T>): Promise<T> => {
  if (transaction.failure !== undefined) throw transaction.failure.error
  try {
    return await execute()
  } catch (error) {
    transaction.failure ??= { error }
    throw error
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
