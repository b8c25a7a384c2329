import {
  DroverError,
  errorMessageOf,
  maxDurationMs,
  type OrderReport,
  pacedMs,
  type StepKind,
  STEPS,
  TIME_LIMITS_MS,
} from '@drover/protocol'
import { type CoordinatorSigningKeys, readJournaledOrder } from './accept-order.ts'
import {
  attemptKey,
  finalReportOf,
  isAttemptUnfinished,
  type JournaledAttempt,
  type JournalStore,
  readProgress,
} from './journal-store.ts'
import type { AttemptId, JournalAppendHook } from './journal.ts'
import type { Launcher } from './launcher.ts'
import { UNDO_TIMEOUT_MS } from './run-step-phases.ts'

/** Dependencies for launching and monitoring the child processes that execute orders. */
export type SupervisorOptions = {
  /** The journal directory. */
  readonly dir: string
  readonly launcher: Launcher
  readonly coordinatorKey: () => CoordinatorSigningKeys
  /**
   * Called for each state change of an order. Final results are also kept by the executor until the
   * coordinator acknowledges them.
   */
  readonly onReport: (report: OrderReport) => void
  /** Called with a line for the log, for example about an order with an invalid signature. */
  readonly onWarning: (text: string) => void
  /** The interval between polls of a running step. */
  readonly pollIntervalMs?: number
  /** Sleeps for the given time. Defaults to a real timer. */
  readonly pause?: (ms: number) => Promise<void>
  /** A test hook, called before and after each journal record that this process writes. */
  readonly hook?: JournalAppendHook
}

/** What is needed to launch and monitor a step's process: options, the journals and the stop flag. */
export type Supervisor = {
  readonly options: SupervisorOptions
  readonly store: JournalStore
  readonly isStopped: () => boolean
}

const MAX_LAUNCHES = 5
/**
 * Give up after systemd has failed to start a step this many times, which takes about eight minutes with
 * backoff.
 */
const MAX_FAILED_STARTS = 20
const POLL_INTERVAL_MS = 250
/** A watched step that writes nothing is checked this often, in case it has died. */
const MAX_QUIET_MS = 2_000
const RETRY_BACKOFF = { minMs: 1000, maxMs: 30_000 } as const

/** Logs the error, reports it to the coordinator, and waits with exponential backoff. */
export const reportAndBackOff = async (
  supervisor: Supervisor,
  id: AttemptId,
  { error, failures }: { readonly error: string; readonly failures: number },
): Promise<void> => {
  const { onWarning, onReport } = supervisor.options
  onWarning(`${attemptKey(id)}: ${error}; trying again`)
  if (failures === 1)
    onReport({
      ...id,
      state: 'progress',
      phase: 'checking',
      detail: `trying again: ${error}`.slice(0, 2000),
      elapsedMs: 0,
    })
  await pause(supervisor, Math.min(RETRY_BACKOFF.maxMs, RETRY_BACKOFF.minMs * 2 ** (failures - 1)))
}

/**
 * Launches an attempt's child process, again if needed, until its journal has a result. Relays its progress.
 * Exits without a result count against MAX_LAUNCHES. Failed starts ran nothing on the host, so they count
 * against MAX_FAILED_STARTS instead.
 */
export const superviseAttempt = async (supervisor: Supervisor, id: AttemptId): Promise<void> => {
  let launches = 0
  let refused = 0
  let lastError = ''
  while (!supervisor.isStopped()) {
    const entry = supervisor.store.find(id)
    if (entry === null || !isAttemptUnfinished(entry)) return reportResult(supervisor, id)
    if (launches >= MAX_LAUNCHES)
      return giveUp(supervisor, id, `the step ended ${String(MAX_LAUNCHES)} times without a result`)
    if (refused >= MAX_FAILED_STARTS)
      return giveUp(supervisor, id, `the step couldn't be started: ${lastError}`)
    const fault = await startIfNotRunning(supervisor, entry)
    if (fault === null) {
      await pollUntilExit(supervisor, id)
      await pause(supervisor, launches * 1000)
      launches += 1
    } else {
      refused += 1
      lastError = fault
      await reportAndBackOff(supervisor, id, { error: fault, failures: refused })
    }
  }
}

/** Starts the child unless it is already running. Returns the error text if the start fails, otherwise null. */
const startIfNotRunning = async (supervisor: Supervisor, entry: JournaledAttempt): Promise<string | null> => {
  const { launcher } = supervisor.options
  if (await launcher.isRunning(entry.id)) return null
  const kind = kindOf(supervisor, entry)
  return launcher.start(entry.id, unitTimeoutMs(kind), kind).then(() => null, faultText)
}

const faultText = (error: unknown): string => {
  const evidence = error instanceof DroverError ? error.evidence : ''
  return [errorMessageOf(error), evidence]
    .filter((text) => text !== '')
    .join(': ')
    .slice(0, 1000)
}

const kindOf = (supervisor: Supervisor, entry: JournaledAttempt): StepKind | undefined => {
  try {
    return readJournaledOrder(entry.id, entry.records[0], supervisor.options.coordinatorKey()).kind
  } catch {
    return undefined
  }
}

/**
 * The time limit of a step's systemd unit: the longest that the step, its undo and Node's start may take. If
 * the order's signature no longer verifies, the process is still started, so that it fails the step with the
 * reason.
 */
const unitTimeoutMs = (kind: StepKind | undefined): number =>
  maxDurationMs(kind === undefined ? 0 : STEPS[kind].timeout) +
  maxDurationMs(UNDO_TIMEOUT_MS) +
  TIME_LIMITS_MS.program

const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

const pause = ({ options: { pause: wait = sleep, pollIntervalMs } }: Supervisor, ms: number): Promise<void> =>
  wait(Math.min(ms, pollIntervalMs ?? ms))

/** Reports the child's progress unless it is the same as `before`, and returns it for the next call. */
const relayProgress = ({ options: { dir, onReport } }: Supervisor, id: AttemptId, before: string): string => {
  const report = readProgress(dir, id)
  const text = report === null ? '' : JSON.stringify({ ...report, elapsedMs: 0 })
  if (report !== null && text !== before) onReport(report)
  return text
}

/** Follows a running child until it ends, reporting each change in its progress. */
const pollUntilExit = async (supervisor: Supervisor, id: AttemptId): Promise<void> => {
  const { launcher, dir } = supervisor.options
  const writes = launcher.watch?.(dir)
  try {
    for (let lastProgress = ''; !supervisor.isStopped();) {
      const startedAt = performance.now()
      lastProgress = relayProgress(supervisor, id, lastProgress)
      if (supervisor.store.find(id)?.state.at === 'ended') return
      const pauseMs = pacedMs(writes === undefined ? POLL_INTERVAL_MS : 0, performance.now() - startedAt)
      if (!(await launcher.isRunning(id))) return
      await Promise.all([pause(supervisor, pauseMs), writes?.next(MAX_QUIET_MS)])
    }
  } finally {
    writes?.close()
  }
}

const reportResult = (supervisor: Supervisor, id: AttemptId): void => {
  const entry = supervisor.store.find(id)
  const report = entry === null ? null : finalReportOf(entry)
  if (report !== null) supervisor.options.onReport(report)
}

const giveUp = (supervisor: Supervisor, id: AttemptId, message: string): void => {
  const entry = supervisor.store.find(id)
  if (entry === null || !isAttemptUnfinished(entry)) return reportResult(supervisor, id)
  const begun = entry.records.some((record) => record.type === 'APPLYING')
  const undone = begun ? 'undo-failed' : 'nothing-to-undo'
  supervisor.store.append(id, [
    { type: 'FAILED', code: 'step.indeterminate', message, evidence: '', undone, elapsedMs: 0 },
  ])
  reportResult(supervisor, id)
}
