import { pacedMs, TIME_LIMITS_MS, type ToAgentBody } from '@drover/protocol'
import type { ReadFacts } from '../../facts/read-facts.ts'
import { withTimeout } from '../../host/poll.ts'
import { createFactsSender, type FactsSender, type FactsSenderOptions } from './facts-sender.ts'

/**
 * `restMs` is the idle polling interval, measured from the start of a read. `readMs` is the timeout for
 * reading all facts, and `watchMs` for reading only the watched facts.
 */
const FACTS_TIMING = { restMs: 15_000, readMs: TIME_LIMITS_MS.program, watchMs: 5_000 } as const

export type FactsReporterOptions = FactsSenderOptions & {
  readonly read: ReadFacts
  /** Called after each read, whether or not the facts were sent. */
  readonly onRead: () => void
  readonly restMs?: number
}

/** Polls and reports this host's facts until stopped. */
export type FactsReporter = {
  /** Reads and sends immediately, even if nothing changed. Called after a step. */
  readonly now: () => void
  /**
   * Like `now`, for a new session. If the facts match the digest that the coordinator has stored, they are
   * only confirmed with a heartbeat.
   */
  readonly resend: (storedDigest: string | undefined) => void
  /** Reads everything immediately, and sends if something changed. */
  readonly poll: () => void
  /** Like `now`, and marks the report as the answer to `check-health`. */
  readonly healthChecked: () => void
  readonly observe: (request: ToAgentBody<'observe'>) => void
  readonly stop: () => void
}

type ReportingInterval = Omit<ToAgentBody<'observe'>, 'forMs'> & { readonly until: number }

type ReporterState = {
  readonly sender: FactsSender
  /** The intervals that the coordinator has requested: `observed` for all facts, `watched` for selected facts. */
  observed: ReportingInterval
  watched: ReportingInterval
  nextReadingAt: number
  /** True if the next reading must be confirmed to the coordinator, even if nothing has changed. */
  isOwed: boolean
  forced: boolean
  due: boolean
  skipsCache: boolean
  checkedNow: boolean
  reading: boolean
  stopped: boolean
  timer: NodeJS.Timeout | undefined
}

/** Starts reporting facts: on change, at least every 30 s, and at any interval that the coordinator requests. */
export const startFactsReporter = (options: FactsReporterOptions): FactsReporter => {
  const state: ReporterState = {
    sender: createFactsSender(options),
    observed: { everyMs: 0, until: 0 },
    watched: { everyMs: 0, until: 0 },
    nextReadingAt: 0,
    isOwed: false,
    forced: true,
    due: false,
    skipsCache: false,
    checkedNow: false,
    reading: false,
    stopped: false,
    timer: undefined,
  }
  const poll = (): void => {
    clearTimeout(state.timer)
    if (state.stopped || state.reading) return
    state.reading = true
    void pollOnce(options, state).then((restMs) => {
      state.reading = false
      options.onRead()
      if (!state.stopped) state.timer = setTimeout(poll, waitMs(options, state, restMs))
    })
  }
  poll()
  return {
    now: () => {
      state.forced = true
      poll()
    },
    resend: (storedDigest) => {
      state.sender.onSessionOpen(storedDigest)
      state.forced = true
      poll()
    },
    poll: () => {
      state.due = true
      state.skipsCache = true
      poll()
    },
    healthChecked: () => {
      state.forced = true
      state.checkedNow = true
      poll()
    },
    observe: ({ forMs, ...request }) => {
      const pace = { ...request, until: options.monotonic() + forMs }
      if (request.watch !== undefined) state.watched = pace
      else
        Object.assign(state, {
          observed: pace,
          nextReadingAt: 0,
          due: state.due || forMs === 0,
          isOwed: true,
          skipsCache: state.skipsCache || forMs > 0,
        })
      poll()
    },
    stop: () => {
      state.stopped = true
      clearTimeout(state.timer)
    },
  }
}

const isObserved = (options: FactsReporterOptions, state: ReporterState): boolean =>
  options.monotonic() < state.observed.until

/** Returns the pause after a full reading. */
const pauseAfterReading = (options: FactsReporterOptions, state: ReporterState, readMs: number): number => {
  const { restMs = FACTS_TIMING.restMs } = options
  const idleMs = Math.max(restMs / 5, restMs - readMs)
  return isObserved(options, state)
    ? Math.max(state.observed.everyMs, Math.min(pacedMs(0, readMs), idleMs))
    : idleMs
}

/**
 * A failed or hanging read of the watched facts counts as a change, so that a full reading follows and
 * reports the cause.
 */
const hasWatchedChange = async (
  { read, monotonic }: FactsReporterOptions,
  state: ReporterState,
): Promise<boolean> =>
  monotonic() < state.watched.until &&
  withTimeout('watching', FACTS_TIMING.watchMs, () => read(false, state.watched.watch)).then(
    state.sender.isChange,
    () => true,
  )

/**
 * Reads all facts if a reading is due or a watched fact has changed. Returns the minimum pause before the
 * watched facts are read again.
 */
const pollOnce = async (options: FactsReporterOptions, state: ReporterState): Promise<number> => {
  const { monotonic } = options
  const startedAt = monotonic()
  const cpu = process.cpuUsage()
  if (
    state.forced ||
    state.due ||
    startedAt >= state.nextReadingAt ||
    (await hasWatchedChange(options, state))
  ) {
    await report(options, state)
    state.nextReadingAt = monotonic() + pauseAfterReading(options, state, monotonic() - startedAt)
  }
  // The pause is a multiple of the CPU time, but time spent waiting for a busy k3s isn't multiplied.
  // Otherwise a run would be slowest to move on to its next step just when k3s starts.
  const { user, system } = process.cpuUsage(cpu)
  return pacedMs(monotonic() - startedAt, (user + system) / 1000)
}

const waitMs = ({ monotonic }: FactsReporterOptions, state: ReporterState, restMs: number): number => {
  const { everyMs, until } = state.watched
  const untilReading = state.forced || state.due ? 0 : Math.max(0, state.nextReadingAt - monotonic())
  return monotonic() < until ? Math.min(untilReading, Math.max(everyMs, restMs)) : untilReading
}

const report = async (options: FactsReporterOptions, state: ReporterState): Promise<void> => {
  const { forced, skipsCache, isOwed, checkedNow } = state
  Object.assign(state, { forced: false, due: false, skipsCache: false, checkedNow: false, isOwed: false })
  const startedAt = options.monotonic()
  try {
    const read = await withTimeout('reading the facts of this host', FACTS_TIMING.readMs, () =>
      options.read(forced || skipsCache),
    )
    await state.sender.send(read, {
      startedAt,
      forced,
      checkedNow,
      isOwed: isOwed || isObserved(options, state),
    })
  } catch (error) {
    options.onError(error)
  }
}
