import type { Client } from 'pg'
import { connect, disconnect } from './connect.ts'
import { PostgresUnavailableError, unusableError } from './explain-error.ts'
import type { PostgresTarget } from './parse-url.ts'

/** The first version with `idle_session_timeout`. */
const MIN_VERSION = 14

export const readBackendPid = async (client: Client): Promise<number> =>
  (await client.query<{ pid: number }>('select pg_backend_pid() as pid')).rows[0]?.pid ?? 0

/**
 * Detects a pooler that shares server connections between clients. Behind such a pooler, the backend process
 * changes between queries, or a second client gets the same process. A pooler in statement mode is detected
 * because it refuses to begin a transaction.
 */
const sharesConnections = async (client: Client, target: PostgresTarget): Promise<boolean> => {
  const pid = await readBackendPid(client)
  // A pooler announces a made-up process id, so matching ids mean that the connection is direct.
  if (pid === (client as Client & { readonly processID: number }).processID) return false
  const other = await connect(target)
  try {
    if ((await readBackendPid(client)) !== pid) return true
    await other.query('begin')
    return (await readBackendPid(other)) === pid || (await readBackendPid(client)) !== pid
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === '08P01') return true
    throw error
  } finally {
    await disconnect(other)
  }
}

/**
 * The PostgreSQL server is read-only. A coordinator that has already been a standby keeps waiting after this
 * error, because a replica may be promoted to primary.
 */
export class ReadOnlyServerError extends PostgresUnavailableError {}

type Server = { version: number; encoding: string; replica: boolean; readOnly: string }

const SERVER_QUERY = `select current_setting('server_version_num')::int / 10000 as version,
  current_setting('server_encoding') as encoding, pg_is_in_recovery() as replica,
  current_setting('transaction_read_only') as "readOnly"`

/** Throws unless the connection has a session of its own on a writable server that is new enough. */
export const checkServer = async (client: Client, target: PostgresTarget): Promise<void> => {
  if (await sharesConnections(client, target))
    throw unusableError(
      target,
      "is behind a pooler in transaction or statement mode, which can't hold the coordinator's lock",
      "Use PostgreSQL's own host and port in the database URL, or set the pooler to session mode.",
    )
  const [server] = (await client.query<Server>(SERVER_QUERY)).rows as [Server]
  if (server.version < MIN_VERSION)
    throw unusableError(
      target,
      `has version ${String(server.version)}`,
      `Upgrade it to ${String(MIN_VERSION)} or newer.`,
    )
  if (server.replica)
    throw new ReadOnlyServerError(
      `PostgreSQL at ${target.label} is a read-only replica.\nUse the primary's address in the database URL, on standby coordinators too.`,
    )
  if (server.readOnly === 'on')
    throw new ReadOnlyServerError(
      `PostgreSQL at ${target.label} is read-only.\nCheck its free disk space, and turn off default_transaction_read_only.`,
    )
  if (!['UTF8', 'SQL_ASCII'].includes(server.encoding))
    throw unusableError(
      target,
      `has the encoding ${server.encoding}, which can't store all text`,
      "Create the database with: ENCODING 'UTF8' TEMPLATE template0",
    )
}

type Durability = { fsync: string; commit: string; standbys: string; replicas: number }

const DURABILITY_QUERY = `select current_setting('fsync') as fsync,
  (select reset_val from pg_settings where name = 'synchronous_commit') as commit,
  current_setting('synchronous_standby_names') as standbys, (select count(*) from pg_stat_replication) as replicas`

/**
 * Returns a warning for each server setting that could lose a commit after the commit's orders were sent to
 * hosts.
 */
export const readDurabilityWarnings = async (
  client: Client,
  { label }: PostgresTarget,
): Promise<string[]> => {
  const [found] = (await client.query<Durability>(DURABILITY_QUERY)).rows as [Durability]
  const isAsynchronous = found.replicas > 0 && (found.standbys === '' || found.commit === 'local')
  return [
    found.fsync === 'off' && 'has fsync = off, so a power cut can corrupt it. Set fsync = on.',
    found.commit === 'off' &&
      'has synchronous_commit = off, so a crash can lose commits. Drover turns it on for its own connections; set it to on to end this warning.',
    isAsynchronous &&
      'replicates asynchronously, so its failover can lose steps that hosts have already run. Set synchronous_standby_names, and synchronous_commit = on.',
  ].flatMap((problem) => (problem === false ? [] : `PostgreSQL at ${label} ${problem}`))
}
