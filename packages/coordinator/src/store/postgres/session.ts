import type { Client, QueryConfig, QueryResult } from 'pg'
import { DroverError } from '@drover/protocol'
import { isDiskFault } from '../is-disk-fault.ts'
import { checkServer } from './check-server.ts'
import { connect, disconnect } from './connect.ts'
import { detailOf, PostgresUnavailableError } from './explain-error.ts'
import type { PostgresTarget } from './parse-url.ts'
import { encodeText } from './text-encoding.ts'

/** One checked connection. It never reconnects: once it is lost or closed, every query fails. */
export type Session = AsyncDisposable & {
  readonly target: PostgresTarget
  readonly client: Client
  /** Aborted with the error when the session is lost, but not when it is closed. */
  readonly lost: AbortSignal
  readonly query: <R extends object>(text: string, values?: readonly unknown[]) => Promise<QueryResult<R>>
  /** Drops the connection, and returns the error with which queries fail from now on. */
  readonly lose: (reason: string) => Error
  readonly close: () => Promise<void>
}

/** A query without an answer for this long has an unknown outcome. */
const QUERY_TIMEOUT_MS = 120_000

/**
 * Overrides the server's defaults. The TCP settings end the session of a machine that has vanished, and the
 * limit on idle transactions frees the rows that a frozen command has locked.
 */
const SETTINGS = `
set idle_session_timeout = 0; set statement_timeout = 0; set lock_timeout = 0;
set idle_in_transaction_session_timeout = '60s'; set default_transaction_isolation = 'read committed';
set tcp_keepalives_idle = 10; set tcp_keepalives_interval = 5; set tcp_keepalives_count = 3; set jit = off;
select set_config('synchronous_commit', 'on', false) where current_setting('synchronous_commit') = 'off'`

/**
 * True if the server rejected only one statement and the session is still usable. Errors with SQLSTATE 08… or
 * 57P… end the session.
 */
const isStatementError = (error: unknown): boolean => {
  const { severity, code = '' } = error as { readonly severity?: string; readonly code?: string }
  return severity !== undefined && !['FATAL', 'PANIC'].includes(severity) && !/^(?:08|57P)/.test(code)
}

const toStoreError = (error: Error): Error => {
  // Clear `detail` and `where`, because they quote the row's data and the error will be logged.
  const cause = Object.assign(error, { detail: undefined, where: undefined })
  return isDiskFault(cause)
    ? new DroverError(
        'storage.full',
        "the coordinator's PostgreSQL server is out of disk space or read-only",
        { cause },
      )
    : cause
}

const sessionOn = (client: Client, target: PostgresTarget): Session => {
  const lost = new AbortController()
  let ended: Error | null = null
  const lose = (reason: string): Error => {
    if (ended !== null) return ended
    ended = new PostgresUnavailableError(`the connection to PostgreSQL was lost (${reason})`)
    client.connection.stream.destroy()
    lost.abort(ended)
    return ended
  }
  const close = async (): Promise<void> => {
    if (ended !== null) return
    ended = new Error('the database is closed')
    await disconnect(client)
  }
  client.on('error', (error) => void lose(detailOf(error)))
  return {
    target,
    client,
    lost: lost.signal,
    lose,
    query: async <R extends object>(text: string, parameters: readonly unknown[] = []) => {
      if (ended !== null) throw ended
      const values = parameters.map((value) => (typeof value === 'string' ? encodeText(value) : value))
      try {
        return await client.query<R>({ text, values, query_timeout: QUERY_TIMEOUT_MS } as QueryConfig)
      } catch (error) {
        if (!isStatementError(error)) throw lose(detailOf(error))
        throw toStoreError(error as Error)
      }
    },
    close,
    [Symbol.asyncDispose]: close,
  }
}

/** A server that accepts the connection and then doesn't answer mustn't hold up a standby. */
const SET_UP_TIMEOUT_MS = 15_000

export const openSession = async (target: PostgresTarget): Promise<Session> => {
  const session = sessionOn(await connect(target), target)
  const timer = setTimeout(() => session.lose("it doesn't answer"), SET_UP_TIMEOUT_MS)
  try {
    await checkServer(session.client, target)
    await session.query(SETTINGS)
    return session
  } catch (error) {
    await session.close()
    throw error
  } finally {
    clearTimeout(timer)
  }
}
