import {
  type HostFactsMessage,
  type NodeListReport,
  pacedMs,
  TIME_LIMITS_MS,
  type ToAgentBody,
} from '@drover/protocol'
import type { HostPollResult } from '../../facts/read-facts.ts'
import { createNodesReporter, type NodesReporter } from './nodes-reporter.ts'
import { withTimeout } from '../../host/poll.ts'
import type { Link } from '../../link/index.ts'

/**
 * In ms: the idle polling interval, the age at which unchanged facts are sent again, and the timeout of one
 * read. The first two count from the start of a read, as the coordinator does, which calls facts stale after
 * 45 s. So reads of up to 20 s keep them fresh.
 */
const FACTS_TIMING = { restMs: 15_000, resendMs: 20_000, readMs: TIME_LIMITS_MS.program } as const

/** Unchanged facts are sent in full this often, in case the coordinator has dropped the Nodes. */
const FULL_REPORT_EVERY_MS = 600_000

/** Dependencies of the facts reporter. `send` resolves once written and rejects if there is no session. */
export type FactsReporterOptions = {
  /** Reads the host's facts. With `bypassCache`, everything is read again even if it was read recently. */
  readonly read: (bypassCache: boolean) => Promise<HostPollResult>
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
  /** Reports facts every `everyMs` for the next `forMs`. A duration of 0 returns to the normal interval. */
  readonly observe: (request: ToAgentBody<'observe'>) => void
  readonly stop: () => void
}

type ReporterState = {
  readonly reportNodes: NodesReporter
  everyMs: number
  until: number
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
    everyMs: 0,
    until: 0,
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
    const startedAt = options.monotonic()
    void report(options, state).finally(() => {
      state.reading = false
      options.onRead()
      if (!state.stopped) state.timer = setTimeout(poll, waitMs(options, state, startedAt))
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
    observe: ({ everyMs, forMs }) => {
      state.everyMs = everyMs
      state.until = options.monotonic() + forMs
      state.skipsCache = true
      poll()
    },
    stop: () => {
      state.stopped = true
      clearTimeout(state.timer)
    },
  }
}

const isObserved = (options: FactsReporterOptions, state: ReporterState): boolean =>
  options.monotonic() < state.until

/**
 * Returns the delay before the next read: 0 if a report was requested during the last read, otherwise the
 * polling interval.
 */
const waitMs = (options: FactsReporterOptions, state: ReporterState, startedAt: number): number => {
  if (state.forced || state.due) return 0
  const { restMs = FACTS_TIMING.restMs } = options
  const readMs = options.monotonic() - startedAt
  const idleMs = Math.max(restMs / 5, restMs - readMs)
  return isObserved(options, state) ? Math.max(state.everyMs, Math.min(pacedMs(0, readMs), idleMs)) : idleMs
}

/** etcd's raft index rises all the time, so it doesn't count as a change. */
const textOf = ({ facts, cluster }: HostPollResult): string =>
  JSON.stringify([{ ...facts, etcd: facts.etcd && { ...facts.etcd, raftIndex: 0 } }, cluster])

/** Decides what to send for a reading that found no change. */
const choiceForUnchanged = (
  options: FactsReporterOptions,
  state: ReporterState,
): 'nothing' | 'heartbeat' | 'facts' => {
  const [now, everyMs] = [options.monotonic(), options.link?.()?.confirmEveryMs() ?? null]
  const resendMs =
    everyMs === null ? FACTS_TIMING.resendMs : Math.min(FACTS_TIMING.resendMs, (everyMs * 2) / 3)
  if (now - state.sentAt < resendMs && !isObserved(options, state)) return 'nothing'
  return everyMs === null || now - state.fullAt >= FULL_REPORT_EVERY_MS ? 'facts' : 'heartbeat'
}

const report = async (options: FactsReporterOptions, state: ReporterState): Promise<void> => {
  const { forced, skipsCache } = state
  const mark = state.checkedNow ? { checkedNow: true as const } : {}
  Object.assign(state, { forced: false, due: false, skipsCache: false, checkedNow: false })
  const startedAt = options.monotonic()
  const ageMs = (): number => Math.round(options.monotonic() - startedAt)
  try {
    const read = await withTimeout('reading the facts of this host', FACTS_TIMING.readMs, () =>
      options.read(forced || skipsCache),
    )
    const text = textOf(read)
    const choice = forced || text !== state.sent ? 'facts' : choiceForUnchanged(options, state)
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
