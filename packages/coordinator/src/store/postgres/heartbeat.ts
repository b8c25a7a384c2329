// The heartbeat shows standbys that the coordinator holding the lock is alive. It is a second connection,
// which holds an advisory lock keyed by the main connection's process id, and which PostgreSQL closes if it
// goes idle. A worker thread runs the heartbeat, so it continues while the event loop is busy but stops when
// the process is frozen or cut off.
import { Worker } from 'node:worker_threads'
import type { PostgresTarget } from './parse-url.ts'
import type { Session } from './session.ts'

/** The code of heartbeat-worker.ts, inlined by the bundler. Undefined when running from source. */
declare const BUNDLED_HEARTBEAT_WORKER: string | undefined

/**
 * The first key of each heartbeat's advisory lock. The second key is the process id of the session that the
 * heartbeat belongs to.
 */
export const HEARTBEAT_LOCK_CLASS = 0x44_52_56_48

export const HEARTBEAT_TIMING = {
  everyMs: 250,
  /** PostgreSQL closes a heartbeat connection that is idle for this long. */
  silenceMs: 3_000,
  /** The coordinator treats the connection as lost if PostgreSQL doesn't answer for this long. */
  answerMs: 5_000,
  /** The heartbeat stops when the event loop has been blocked for this long. */
  maxStallMs: 20_000,
}
export type HeartbeatTiming = Readonly<typeof HEARTBEAT_TIMING>

export type HeartbeatInput = {
  readonly target: PostgresTarget
  readonly setUp: string
  /** Shared memory that the event loop sets and the thread clears. */
  readonly ticks: Int32Array
  readonly timing: HeartbeatTiming
}
export type HeartbeatReport = 'ready' | { readonly stopped: string }

const startWorker = (workerData: HeartbeatInput): Worker =>
  typeof BUNDLED_HEARTBEAT_WORKER === 'string'
    ? new Worker(BUNDLED_HEARTBEAT_WORKER, { eval: true, execArgv: [], workerData })
    : new Worker(new URL('heartbeat-worker.ts', import.meta.url), { execArgv: [], workerData })

/**
 * Starts the heartbeat for a session, whose server process is `pid`, and returns the function that stops it.
 * If either of the two connections is lost, so is the other.
 */
export const startHeartbeat = async (
  session: Session,
  pid: number,
  timing: HeartbeatTiming,
): Promise<() => Promise<void>> => {
  const ticks = new Int32Array(new SharedArrayBuffer(4))
  const setUp = `set application_name = 'drover-heartbeat'; set idle_session_timeout = ${String(timing.silenceMs)};
    select pg_advisory_lock_shared(${String(HEARTBEAT_LOCK_CLASS)}, ${String(pid)})`
  session.lost.throwIfAborted()
  const worker = startWorker({ target: session.target, setUp, ticks, timing })
  const timer = setInterval(() => Atomics.store(ticks, 0, 1), timing.everyMs)
  const stop = async (): Promise<void> => {
    clearInterval(timer)
    await worker.terminate()
  }
  await new Promise<void>((resolve, reject) => {
    session.lost.addEventListener('abort', () => {
      void stop()
      reject(session.lost.reason as Error)
    })
    worker.on('error', ({ message }: Error) => void session.lose(message))
    worker.on('message', (report: HeartbeatReport) =>
      report === 'ready' ? resolve() : void session.lose(report.stopped),
    )
  })
  return stop
}
