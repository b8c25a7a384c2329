import { setTimeout as wait } from 'node:timers/promises'
import { DroverError } from '@drover/protocol'
import type { OpenedDatabase } from '../db.ts'
import { describeNewerDatabase, OLDEST_READER_QUERY } from '../oldest-reader.ts'
import type { OnCommit } from '../one-connection-driver.ts'
import { type BackupOptions, writeCopiedBackup } from '../sqlite/backup.ts'
import { readBackendPid, readDurabilityWarnings, ReadOnlyServerError } from './check-server.ts'
import { postgresDb } from './dialect.ts'
import { explainError, explaining, PostgresUnavailableError, unusableError } from './explain-error.ts'
import { HEARTBEAT_TIMING, type HeartbeatTiming, startHeartbeat } from './heartbeat.ts'
import { raiseLockEpoch, tryTakeLock } from './lock.ts'
import { POSTGRES_MIGRATIONS, POSTGRES_SCHEMA_VERSION } from './migrations/index.ts'
import { parsePostgresUrl, type PostgresTarget } from './parse-url.ts'
import { openSession, type Session } from './session.ts'
import { copyDatabase } from '../copy-database.ts'

/** Reads the schema version, which is 0 for a database without Drover's tables. Throws if it is too new. */
const readSchemaVersion = async ({ query, target }: Session): Promise<number> => {
  const exists = await query("select where to_regclass('drover_schema') is not null")
  if (exists.rowCount === 0) return 0
  const version =
    (await query<{ version: number }>('select version from drover_schema')).rows[0]?.version ?? 0
  if (version <= POSTGRES_SCHEMA_VERSION) return version
  const { rows } = await query<{ value: string }>(OLDEST_READER_QUERY)
  throw unusableError(
    target,
    describeNewerDatabase(version, rows[0]?.value),
    'Install that version on this machine too.',
  )
}

/** Applies the migrations after a schema version, in one transaction. Call it while holding the lock. */
const migratePostgres = async ({ client }: Session, from: number): Promise<void> => {
  const pending = POSTGRES_MIGRATIONS.filter(({ version }) => version > from).map(({ sql }) => sql)
  // PostgreSQL runs all statements of one query in one transaction. The client is used directly, because
  // `session.query` has a time limit.
  await client.query(
    [...pending, `update drover_schema set version = ${String(POSTGRES_SCHEMA_VERSION)}`].join(';\n'),
  )
}

/**
 * Writes a verified backup as a SQLite file, so that a recovery needs no PostgreSQL. It reads one snapshot on
 * a connection of its own, so the coordinator's queries don't wait for it.
 */
const writePostgresBackup = async (
  target: PostgresTarget,
  file: string,
  options: BackupOptions,
): Promise<void> => {
  await using session = await explaining(target, openSession(target))
  const version = await readSchemaVersion(session)
  await writeCopiedBackup(file, (copy) => copyDatabase(postgresDb(session), copy), { ...options, version })
}

/** Why a coordinator isn't active yet: another one holds the lock, or PostgreSQL can't be reached. */
export type WaitReason = { readonly kind: 'standby' | 'unavailable'; readonly message: string }

export type PostgresOptions = BackupOptions & {
  /**
   * Called when the wait begins and when its reason changes. Without this callback, opening fails instead of
   * waiting.
   */
  readonly onWaiting?: (reason: WaitReason) => void
  /**
   * Called once if the connection is lost or a commit's outcome is unknown, before the query fails. Every
   * later query fails too. Closing doesn't call it.
   */
  readonly onLost?: (error: Error) => void
  /** Called for each server setting with which commits can be lost. */
  readonly onWarning?: (message: string) => void
  /** Ends the wait, which then throws the signal's reason. */
  readonly signal?: AbortSignal
  /**
   * Called before an existing schema is migrated, with a function that writes a backup. If the callback
   * throws, the schema stays unchanged.
   */
  readonly beforeMigration?: (backup: OpenedDatabase['backup']) => Promise<void>
  /** For tests. */
  readonly onCommit?: OnCommit
  /** For tests. */
  readonly timing?: HeartbeatTiming
}

/** Thrown if another coordinator is active and the caller passed no `onWaiting` callback. */
export class LockHeldError extends DroverError {
  constructor({ label }: PostgresTarget) {
    super(
      'request.invalid',
      `a coordinator is active on PostgreSQL at ${label}. Nothing was changed.\nStop the standbys and then the active one, each with: sudo systemctl stop drover-coordinator`,
    )
  }
}

const POLL_MS = 200
const RECONNECT_MS = 500

const pause = async (ms: number, signal: AbortSignal | undefined): Promise<void> => {
  await wait(ms, null, signal === undefined ? {} : { signal }).catch(() => signal?.throwIfAborted())
}

type OpenSession = { readonly session: Session; readonly close: () => Promise<void> }

/** Connects once, and waits for the lock as long as that connection lasts. */
const takeLock = async (target: PostgresTarget, options: PostgresOptions): Promise<OpenSession> => {
  const { onWaiting, signal, timing = HEARTBEAT_TIMING } = options
  const session = await openSession(target)
  let stopHeartbeat = async (): Promise<void> => undefined
  const close = (): Promise<void> => session.close().then(() => stopHeartbeat())
  try {
    await readSchemaVersion(session)
    stopHeartbeat = await startHeartbeat(session, await readBackendPid(session.client), timing)
    while (!(await tryTakeLock(session))) {
      if (onWaiting === undefined) throw new LockHeldError(target)
      onWaiting({
        kind: 'standby',
        message: `another coordinator is active on PostgreSQL at ${target.label}`,
      })
      await pause(POLL_MS, signal)
    }
    signal?.throwIfAborted()
    return { session, close }
  } catch (error) {
    await close()
    throw error
  }
}

/** Like `takeLock`, but connects again while the server is down, restarting or failing over. */
const waitForLock = async (target: PostgresTarget, options: PostgresOptions): Promise<OpenSession> => {
  const { signal } = options
  const seen = { message: '', hasStoodBy: false }
  const onWaiting = (reason: WaitReason): void => {
    if (reason.message !== seen.message) options.onWaiting?.(reason)
    seen.message = reason.message
    seen.hasStoodBy ||= reason.kind === 'standby'
  }
  const isWorthWaiting = (error: Error): boolean =>
    error instanceof ReadOnlyServerError ? seen.hasStoodBy : error instanceof PostgresUnavailableError
  const canWait = options.onWaiting !== undefined
  for (;;) {
    signal?.throwIfAborted()
    const result = await takeLock(target, canWait ? { ...options, onWaiting } : options).catch(
      (error: unknown) => {
        signal?.throwIfAborted()
        return explainError(target, error)
      },
    )
    if (!(result instanceof Error)) return result
    if (!canWait || !isWorthWaiting(result)) throw result
    onWaiting({ kind: 'unavailable', message: result.message })
    await pause(RECONNECT_MS, signal)
  }
}

const backupOf =
  (target: PostgresTarget, options: BackupOptions): OpenedDatabase['backup'] =>
  (file) =>
    writePostgresBackup(target, file, options)

/**
 * Opens the database for the active coordinator: connects, waits until it holds the advisory lock, and
 * migrates. The connection that holds the lock runs every query, so none can run without it.
 */
export const openPostgres = async (url: string, options: PostgresOptions = {}): Promise<OpenedDatabase> => {
  const target = parsePostgresUrl(url)
  const backup = backupOf(target, options)
  const { session, close } = await waitForLock(target, options)
  try {
    const version = await explaining(target, readSchemaVersion(session))
    if (version < POSTGRES_SCHEMA_VERSION) {
      if (version > 0) await options.beforeMigration?.(backup)
      await explaining(target, migratePostgres(session, version))
    }
    for (const warning of await explaining(target, readDurabilityWarnings(session.client, target)))
      options.onWarning?.(warning)
    const epoch = await explaining(target, raiseLockEpoch(session))
    session.lost.throwIfAborted()
    session.lost.addEventListener('abort', () => options.onLost?.(session.lost.reason as Error))
    const db = postgresDb(session, { epoch, onCommit: options.onCommit })
    return { db, backup, close, [Symbol.asyncDispose]: close }
  } catch (error) {
    await close()
    throw error
  }
}

/**
 * Opens the database without the lock, for a command that runs beside the active coordinator. If the schema
 * needs a migration, it takes the lock just for that.
 */
export const connectPostgres = async (
  url: string,
  options: Pick<PostgresOptions, 'beforeMigration' | 'onCommit'> & BackupOptions = {},
): Promise<OpenedDatabase> => {
  const target = parsePostgresUrl(url)
  const session = await explaining(target, openSession(target))
  try {
    if ((await explaining(target, readSchemaVersion(session))) < POSTGRES_SCHEMA_VERSION)
      await (await openPostgres(url, options)).close()
    const db = postgresDb(session, { onCommit: options.onCommit })
    return {
      db,
      backup: backupOf(target, options),
      close: session.close,
      [Symbol.asyncDispose]: session.close,
    }
  } catch (error) {
    await session.close()
    if (!(error instanceof LockHeldError)) throw error
    throw unusableError(
      target,
      'is in use by an older version of Drover',
      'Upgrade and restart the active coordinator, then run this again: sudo systemctl restart drover-coordinator',
    )
  }
}
