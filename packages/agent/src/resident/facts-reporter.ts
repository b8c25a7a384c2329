import type { ForAgent, HostFactsMessage, NodesMessage } from '@drover/protocol'
import type { HostReading } from '../facts/read-facts.ts'
import { createTellNodes, type TellNodes } from './nodes-sender.ts'
import { within } from './within.ts'

/**
 * In ms: the idle polling interval, the longest gap between reports when nothing changes, and the timeout of
 * one read.
 */
export const FACTS_TIMES = { restMs: 15_000, silentMs: 30_000, readMs: 20_000 } as const

/** Dependencies of the facts reporter. `send` resolves once written and rejects if there is no session. */
export type FactsReporterOptions = {
  /** Reads the host's facts. With `bypassCache`, everything is read again even if it was read recently. */
  readonly read: (isAnew: boolean) => Promise<HostReading>
  readonly send: (message: HostFactsMessage) => Promise<void>
  /** Sends one chunk of a server's node list, before the facts that refer to the list. */
  readonly sendNodes: (message: NodesMessage) => Promise<void>
  /** A monotonic clock, in milliseconds. */
  readonly monotonic: () => number
  readonly onError: (error: unknown) => void
  /** Called after each read, whether or not the facts were sent. */
  readonly onRead: () => void
  readonly restMs?: number
}

/** Polls and reports this host's facts until stopped. */
export type FactsReporter = {
  /**
   * Reads and sends immediately, even if nothing changed. Called when a step ends and when a session opens.
   */
  readonly now: () => void
  /** Reads and sends every `everyMs` for the next `forMs`; 0 ends it. */
  readonly observe: (asked: ForAgent<'observe'>) => void
  readonly stop: () => void
}

type State = {
  readonly tellNodes: TellNodes
  everyMs: number
  until: number
  sentAt: number
  sent: string
  owed: boolean
  reading: boolean
  stopped: boolean
  timer: NodeJS.Timeout | undefined
}

/**
 * Starts reporting facts: on change or every 30 s when idle, and at the requested interval while the
 * coordinator is observing.
 */
export const startFactsReporter = (options: FactsReporterOptions): FactsReporter => {
  const tellNodes = createTellNodes({
    send: options.sendNodes,
    monotonic: options.monotonic,
    onError: options.onError,
  })
  const state: State = {
    tellNodes,
    everyMs: 0,
    until: 0,
    sentAt: Number.NEGATIVE_INFINITY,
    sent: '',
    owed: true,
    reading: false,
    stopped: false,
    timer: undefined,
  }
  const turn = (): void => {
    clearTimeout(state.timer)
    if (state.stopped || state.reading) return
    state.reading = true
    void report(options, state).finally(() => {
      state.reading = false
      options.onRead()
      if (!state.stopped) state.timer = setTimeout(turn, waitMs(options, state))
    })
  }
  turn()
  return {
    now: () => {
      state.owed = true
      turn()
    },
    observe: ({ everyMs, forMs }) => {
      state.everyMs = everyMs
      state.until = options.monotonic() + forMs
      turn()
    },
    stop: () => {
      state.stopped = true
      clearTimeout(state.timer)
    },
  }
}

const isObserved = (options: FactsReporterOptions, state: State): boolean => options.monotonic() < state.until

/** A report requested during the last read starts without delay. */
const waitMs = (options: FactsReporterOptions, state: State): number => {
  if (state.owed) return 0
  return isObserved(options, state) ? state.everyMs : (options.restMs ?? FACTS_TIMES.restMs)
}

const report = async (options: FactsReporterOptions, state: State): Promise<void> => {
  const owed = state.owed
  state.owed = false
  const startedAt = options.monotonic()
  try {
    const { facts, cluster } = await within('reading the facts of this host', FACTS_TIMES.readMs, () =>
      options.read(owed),
    )
    const read = { facts, cluster: cluster === null ? null : await clusterOf(state, cluster, owed) }
    const text = JSON.stringify(read)
    const silent = options.monotonic() - state.sentAt
    if (!owed && text === state.sent && silent < FACTS_TIMES.silentMs && !isObserved(options, state)) return
    await options.send({ ageMs: Math.round(options.monotonic() - startedAt), ...read })
    state.sent = text
    state.sentAt = options.monotonic()
  } catch (error) {
    options.onError(error)
  }
}

/** A changed node list gets a new reading number, so the facts that refer to it change too. */
const clusterOf = async (
  state: State,
  cluster: NonNullable<HostReading['cluster']>,
  again: boolean,
): Promise<HostFactsMessage['cluster']> => ({
  ready: cluster.ready,
  nodes: cluster.nodes === null ? null : await state.tellNodes(cluster.nodes, again),
})
