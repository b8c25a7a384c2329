import { AsyncLocalStorage } from 'node:async_hooks'
import type { Db } from './db.ts'

const insideTransaction = new AsyncLocalStorage<true>()

/**
 * Runs the work in one transaction. There is only one connection, so the work must query through `trx`: a
 * query on the database itself would deadlock, and `assertOutsideTransaction` rejects it.
 */
export const transact = <T>(db: Db, work: (trx: Db) => Promise<T>): Promise<T> =>
  db.transaction().execute((trx) => insideTransaction.run(true, () => work(trx)))

/** Runs reads that all see the database as it was at one moment. The work may use another database too. */
export const readSnapshot = <T>(db: Db, work: (trx: Db) => Promise<T>): Promise<T> =>
  db.transaction().setAccessMode('read only').execute(work)

/** Throws if called from inside a transaction's work. The driver calls it before handing out its connection. */
export const assertOutsideTransaction = (): void => {
  if (insideTransaction.getStore() === true)
    throw new Error('a query bypasses the transaction that it runs in: use trx')
}
