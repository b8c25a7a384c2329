import { explaining } from './explain-error.ts'
import { HEARTBEAT_LOCK_CLASS } from './heartbeat.ts'
import type { PostgresTarget } from './parse-url.ts'
import { openSession, type Session } from './session.ts'

/** The first key of the active coordinator's advisory lock, which is per database. The second is 0. */
const ACTIVE_LOCK_CLASS = 0x44_52_56_41

const LOCKS = `with locks as materialized (
  select pid, classid::bigint as class, objid::bigint as key from pg_locks
  where locktype = 'advisory' and objsubid = 2 and granted
    and database = (select oid from pg_database where datname = current_database())
), alive as (select key as pid from locks where class = ${String(HEARTBEAT_LOCK_CLASS)})`

/**
 * Tries to take the lock, and finds a holder that has no heartbeat. Returns no row if this session's own
 * heartbeat has ended, so that such a session can neither take the lock nor terminate the holder.
 */
const TRY_LOCK = `${LOCKS}
select pg_try_advisory_lock(${String(ACTIVE_LOCK_CLASS)}, 0) as taken,
  (select pid from locks where class = ${String(ACTIVE_LOCK_CLASS)} and pid not in (select pid from alive)) as silent
where pg_backend_pid() in (select pid from alive)`

const END_TIMEOUT_MS = 1_000

/**
 * Takes the lock if it is free. If the lock's holder has no heartbeat, the holder's session is terminated
 * first, which rolls back its transaction. Timeouts on the holder's own session aren't enough, because they
 * would miss a holder that froze in the middle of a query.
 */
export const tryTakeLock = async (session: Session): Promise<boolean> => {
  const [found] = (await session.query<{ taken: boolean; silent: number | null }>(TRY_LOCK)).rows
  if (found === undefined) throw session.lose("the server doesn't have this coordinator's heartbeat")
  if (found.taken || found.silent === null) return found.taken
  const end = 'select pg_terminate_backend($1, $2) as ended'
  const { rows } = await session.query<{ ended: boolean }>(end, [found.silent, END_TIMEOUT_MS])
  return rows[0]?.ended === true && tryTakeLock(session)
}

/** Raises the epoch that every write checks, and returns it. Call it after taking the lock. */
export const raiseLockEpoch = async (session: Session): Promise<number> => {
  const raise = 'update drover_lock set epoch = epoch + 1 returning epoch'
  return (await session.query<{ epoch: number }>(raise)).rows[0]?.epoch ?? 0
}

/** Counts the coordinators that are active or standing by. */
export const countCoordinators = async (target: PostgresTarget): Promise<number> => {
  await using session = await explaining(target, openSession(target))
  return (await session.query(`${LOCKS} select from alive`)).rowCount ?? 0
}
