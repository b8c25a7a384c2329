import {
  type HostFactsMessage,
  type NodeListReport,
  pacedMs,
  TIME_LIMITS_MS,
  type ToAgentBody,
} from '@drover/protocol'
import type { HostPollResult, ReadFacts } from '../../facts/read-facts.ts'
import { createNodesReporter, type NodesReporter } from './nodes-reporter.ts'
import { withTimeout } from '../../host/poll.ts'
import type { Link } from '../../link/index.ts'

/**
 * In ms: the idle polling interval, the age at which unchanged facts are sent again, and the timeouts of a
 * full read and a watch's. The first two count from the start of a read, as the coordinator does, which calls
 * facts stale after 45 s. So reads of up to 20 s keep them fresh.
 */
const FACTS_TIMING = {
  restMs: 15_000,
  resendMs: 20_000,
  readMs: TIME_LIMITS_MS.program,
  watchMs: 5_000,
} as const

/** Unchanged facts are sent in full this often, in case the coordinator has dropped the Nodes. */
const FULL_REPORT_EVERY_MS = 600_000

/** Dependencies of the facts reporter. `send` resolves once written and rejects if there is no session. */
export type FactsReporterOptions = {
  readonly read: ReadFacts
  readonly send: (message: HostFactsMessage) => Promise<void>
  /** Sends one chunk of a server's node list, before the facts that refer to the list. */
  readonly sendNodes: (message: NodeListReport) => Promise<void>
  /** The connection, which may be able to confirm unchanged facts with a heartbeat. */
  readonly link?: () => Pick<Link, 'confirmEveryMs' | 'heartbeat'> | null
  /** A monotonic clock, in milliseconds. */
  readonly monotonic: () => number
  readonly onError: (error: unknown) => void
  /** Called after each read, whether or not the facts were sent. */
  readonly onRead: () => void
  readonly restMs?: number
}

/** Polls and reports this host's facts until stopped. */
export type FactsReporter = {
  /** Reads and sends immediately, even if nothing changed. Called when a step ends and when a session opens. */
  readonly now: () => void
  /** Reads everything immediately, and sends if something changed. */
  readonly poll: () => void
  /** Like `now`, and marks the report as the answer to `check-health`. */
  readonly healthChecked: () => void
  readonly observe: (request: ToAgentBody<'observe'>) => void
  readonly stop: () => void
}

type Pace = Omit<ToAgentBody<'observe'>, 'forMs'> & { readonly until: number }

type ReporterState = {
  readonly reportNodes: NodesReporter
  /** The pace of full readings that the coordinator has asked for, and that of its watch. */
  observed: Pace
  watched: Pace
  nextReadingAt: number
  /** The next reading is confirmed, even if nothing has changed. */
  isOwed: boolean
  /** When the read began whose facts were last sent or confirmed, and the one whose facts were last sent. */
  sentAt: number
  fullAt: number
  sent: string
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
  const reportNodes = createNodesReporter({
    send: options.sendNodes,
    monotonic: options.monotonic,
    onError: options.onError,
  })
  const state: ReporterState = {
    reportNodes,
    observed: { everyMs: 0, until: 0 },
    watched: { everyMs: 0, until: 0 },
    nextReadingAt: 0,
    isOwed: false,
    sentAt: Number.NEGATIVE_INFINITY,
    fullAt: Number.NEGATIVE_INFINITY,
    sent: '',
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

/** A watch that fails or hangs counts as a change, so that the full reading reports why. */
const hasWatchedChange = async (
  { read, monotonic }: FactsReporterOptions,
  state: ReporterState,
): Promise<boolean> =>
  monotonic() < state.watched.until &&
  withTimeout('watching', FACTS_TIMING.watchMs, () => read(false, state.watched.watch)).then(
    (result) => textOf(result) !== state.sent,
    () => true,
  )

/**
 * Makes a full reading if one is due, or if a watched fact has changed. Returns the least pause of a watch
 * after that.
 */
const pollOnce = async (options: FactsReporterOptions, state: ReporterState): Promise<number> => {
  const { monotonic } = options
  const [startedAt, cpu] = [monotonic(), process.cpuUsage()]
  if (
    state.forced ||
    state.due ||
    startedAt >= state.nextReadingAt ||
    (await hasWatchedChange(options, state))
  ) {
    await report(options, state)
    state.nextReadingAt = monotonic() + pauseAfterReading(options, state, monotonic() - startedAt)
  }
  // Time spent waiting for a busy k3s counts only once, or a hand-over would be slowest just when k3s starts.
  const { user, system } = process.cpuUsage(cpu)
  return pacedMs(monotonic() - startedAt, (user + system) / 1000)
}

const waitMs = ({ monotonic }: FactsReporterOptions, state: ReporterState, restMs: number): number => {
  const { everyMs, until } = state.watched
  const untilReading = state.forced || state.due ? 0 : Math.max(0, state.nextReadingAt - monotonic())
  return monotonic() < until ? Math.min(untilReading, Math.max(everyMs, restMs)) : untilReading
}

/** etcd's raft index rises all the time, so it doesn't count as a change. */
const textOf = ({ facts, cluster }: HostPollResult): string =>
  JSON.stringify([{ ...facts, etcd: facts.etcd && { ...facts.etcd, raftIndex: 0 } }, cluster])

/** Decides what to send for a reading that found no change. */
const choiceForUnchanged = (
  options: FactsReporterOptions,
  state: ReporterState,
  isOwed: boolean,
): 'nothing' | 'heartbeat' | 'facts' => {
  const [now, everyMs] = [options.monotonic(), options.link?.()?.confirmEveryMs() ?? null]
  const resendMs =
    everyMs === null ? FACTS_TIMING.resendMs : Math.min(FACTS_TIMING.resendMs, (everyMs * 2) / 3)
  if (now - state.sentAt < resendMs && !isOwed && !isObserved(options, state)) return 'nothing'
  return everyMs === null || now - state.fullAt >= FULL_REPORT_EVERY_MS ? 'facts' : 'heartbeat'
}

const report = async (options: FactsReporterOptions, state: ReporterState): Promise<void> => {
  const { forced, skipsCache, isOwed } = state
  const mark = state.checkedNow ? { checkedNow: true as const } : {}
  Object.assign(state, { forced: false, due: false, skipsCache: false, checkedNow: false, isOwed: false })
  const startedAt = options.monotonic()
  const ageMs = (): number => Math.round(options.monotonic() - startedAt)
  try {
    const read = await withTimeout('reading the facts of this host', FACTS_TIMING.readMs, () =>
      options.read(forced || skipsCache),
    )
    const text = textOf(read)
    const choice = forced || text !== state.sent ? 'facts' : choiceForUnchanged(options, state, isOwed)
    if (choice === 'nothing') return
    if (choice === 'heartbeat') await options.link?.()?.heartbeat({ factsAgeMs: ageMs() })
    else {
      // Whatever a failure leaves at the coordinator must not be confirmed.
      state.sent = ''
      const cluster = read.cluster && (await reportCluster(state, read.cluster, forced))
      await options.send({ ageMs: ageMs(), facts: read.facts, cluster, ...mark })
      Object.assign(state, { sent: text, fullAt: startedAt })
    }
    state.sentAt = startedAt
  } catch (error) {
    options.onError(error)
  }
}

/** Sends the node list if needed and returns its version number for the facts message. */
const reportCluster = async (
  state: ReporterState,
  cluster: NonNullable<HostPollResult['cluster']>,
  forceResend: boolean,
): Promise<HostFactsMessage['cluster']> => ({
  ready: cluster.ready,
  nodes: cluster.nodes === null ? null : await state.reportNodes(cluster.nodes, forceResend),
})
