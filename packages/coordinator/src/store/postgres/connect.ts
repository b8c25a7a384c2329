import type { Socket } from 'node:net'
import type { ConnectionOptions } from 'node:tls'
import { connectTcp, trustSystemCas } from '@drover/protocol/node'
import type { Client, CustomTypesConfig } from 'pg'
import type { PostgresTarget } from './parse-url.ts'
import { decodeText } from './text-encoding.ts'

const CONNECT_TIMEOUT_MS = 5_000
const CLOSE_TIMEOUT_MS = 1_000

export const NO_PASSWORD = 'the URL has no password'
export const NO_TLS = 'The server does not support SSL connections'

/** As in libpq, `require` verifies the certificate only if it is given a CA. */
const tlsOptionsOf = ({ host, sslMode, tls }: PostgresTarget): ConnectionOptions | false => {
  if (sslMode === 'disable' || host.startsWith('/')) return false
  if (sslMode === 'verify-full') return { ...tls, host, rejectUnauthorized: true }
  const rejectUnauthorized = sslMode === 'verify-ca' || tls.ca !== undefined
  return { ...tls, rejectUnauthorized, checkServerIdentity: () => undefined }
}

/**
 * Opens the TCP socket for pg. pg calls `connect` on its stream and waits for the `connect` event. The socket
 * is already open by then, so its `connect` method only emits the event again.
 */
const openStream = async ({ host, port }: PostgresTarget): Promise<() => Socket> => {
  const socket = await connectTcp({ host, port, timeoutMs: CONNECT_TIMEOUT_MS })
  return () => Object.assign(socket, { connect: () => queueMicrotask(() => socket.emit('connect')) })
}

const connectWith = async (target: PostgresTarget, ssl: ConnectionOptions | false): Promise<Client> => {
  if (ssl !== false && ssl.rejectUnauthorized === true && ssl.ca === undefined) trustSystemCas()
  // pg is imported here, so that a coordinator on SQLite never loads the module.
  const { default: pg } = await import('pg')
  const { INT8, NUMERIC, TEXT } = pg.types.builtins
  const types = new pg.TypeOverrides()
  for (const number of [INT8, NUMERIC]) types.setTypeParser(number, Number)
  types.setTypeParser(TEXT, decodeText)
  const { host, port, user, password, database, options } = target
  const client = new pg.Client({
    host,
    port,
    user,
    database,
    options,
    ssl,
    ...(!host.startsWith('/') && { stream: await openStream(target) }),
    types: types as CustomTypesConfig,
    password: password === '' ? () => Promise.reject(new Error(NO_PASSWORD)) : password,
    application_name: 'drover-coordinator',
    enableChannelBinding: ssl !== false,
    connectionTimeoutMillis: CONNECT_TIMEOUT_MS,
    keepAlive: true,
    keepAliveInitialDelayMillis: 10_000,
  })
  // Without an error listener, a lost connection would crash the process. The next query reports the loss.
  client.on('error', () => undefined)
  try {
    return await client.connect()
  } catch (error) {
    client.connection.stream.destroy()
    throw error
  }
}

/** Opens a connection that reads integers as numbers. Throws pg's own errors. */
export const connect = async (target: PostgresTarget): Promise<Client> => {
  try {
    return await connectWith(target, tlsOptionsOf(target))
  } catch (error) {
    const isOptional = target.sslMode === 'prefer' || target.sslMode === 'allow'
    if (!isOptional || (error as Error).message !== NO_TLS) throw error
    return connectWith(target, false)
  }
}

/**
 * Closes a connection, by force if the server doesn't answer. If the server does answer, the connection's
 * locks have been released when this function returns.
 */
export const disconnect = async (client: Client): Promise<void> => {
  const timer = setTimeout(() => client.connection.stream.destroy(), CLOSE_TIMEOUT_MS)
  await client.end().finally(() => clearTimeout(timer))
}
