import {
  type ToCoordinatorBody,
  type Inventory,
  type InventorySectionName,
  TIME_LIMITS_MS,
} from '@drover/protocol'
import { reportDigest } from '@drover/protocol/node'
import { createTokenBucket, type TokenBucket } from '@drover/protocol/wire'
import type { InventoryOutput } from '../../inventory/collect.ts'
import { withTimeout } from '../../host/poll.ts'

export type InventoryReporterOptions = {
  /**
   * Collects these sections (all if empty) in a child process. `fresh` repeats the measurements that are
   * otherwise cached for a day.
   */
  readonly collect: (sections: readonly InventorySectionName[], fresh: boolean) => Promise<InventoryOutput>
  /** Sends an inventory message. Rejects if the agent isn't connected. */
  readonly send: (message: ToCoordinatorBody<'inventory'>) => Promise<void>
  readonly monotonic: () => number
  readonly onError: (error: unknown) => void
  readonly everyMs?: number
}

/** Collects and sends the inventory until stopped, with one child process at a time. */
export type InventoryReporter = {
  /** Queues a collection of these sections (all if empty). */
  readonly collect: (sections: readonly InventorySectionName[], fresh?: boolean) => void
  /**
   * Sends every cached section to a new session. If a section matches the digest that the coordinator has
   * stored, only its age is sent.
   */
  readonly resend: (storedDigests?: Readonly<Record<string, string>>) => void
  readonly stop: () => void
}

/** Ten minutes, because the planner won't use an inventory older than 15 minutes. */
const COLLECT_INTERVAL_MS = 600_000
/** A backstop: the child process has its own, much shorter timeout. */
const COLLECT_TIMEOUT_MS = 2 * TIME_LIMITS_MS.program
/** Failed sections are retried after 5 s. The delay then doubles, up to the regular collection interval. */
const INITIAL_RETRY_MS = 5_000
/**
 * Stays below the coordinator's rate limit: one inventory per 10 s with a burst of 30, plus any that it
 * requested.
 */
const SEND_RATE = { perSecond: 0.08, burst: 20 } as const

type CachedSection = { readonly section: unknown; readonly at: number }
type CollectRequest = {
  readonly sections: ReadonlySet<InventorySectionName>
  readonly all: boolean
  readonly fresh: boolean
}
type ReporterState = {
  readonly cached: Map<InventorySectionName, CachedSection>
  readonly unsent: Set<InventorySectionName>
  /**
   * The digests of the sections that the coordinator had when the session opened. A digest is dropped once
   * its section has been reported.
   */
  storedDigests: Map<string, string>
  wanted: CollectRequest | null
  busy: boolean
  stopped: boolean
  timer: NodeJS.Timeout | undefined
  sending: NodeJS.Timeout | undefined
  /** The number of consecutive failed collections, which sets the retry delay. */
  failures: number
  missing: CollectRequest | null
  retryTimer: NodeJS.Timeout | undefined
  readonly bucket: TokenBucket
}

/** Collects the full inventory immediately and then every ten minutes. */
export const startInventoryReporter = (options: InventoryReporterOptions): InventoryReporter => {
  const state: ReporterState = {
    cached: new Map(),
    unsent: new Set(),
    storedDigests: new Map(),
    wanted: null,
    busy: false,
    stopped: false,
    timer: undefined,
    sending: undefined,
    failures: 0,
    missing: null,
    retryTimer: undefined,
    bucket: createTokenBucket(SEND_RATE),
  }
  const sender = createSender(options, state)
  const requestCollect = (sections: readonly InventorySectionName[], fresh = false): void => {
    if (fresh) state.bucket.refund(options.monotonic())
    state.wanted = mergeRequests(state.wanted, {
      sections: new Set(sections),
      all: sections.length === 0,
      fresh,
    })
    void drainRequests(options, state, sender)
  }
  state.timer = setInterval(() => requestCollect([]), options.everyMs ?? COLLECT_INTERVAL_MS)
  requestCollect([])
  return {
    collect: requestCollect,
    resend: (storedDigests = {}) => {
      state.storedDigests = new Map(Object.entries(storedDigests))
      for (const name of state.cached.keys()) state.unsent.add(name)
      sender()
    },
    stop: () => {
      state.stopped = true
      clearInterval(state.timer)
      clearTimeout(state.sending)
      clearTimeout(state.retryTimer)
    },
  }
}

const mergeRequests = (one: CollectRequest | null, other: CollectRequest): CollectRequest =>
  one === null
    ? other
    : {
        sections: new Set([...one.sections, ...other.sections]),
        all: one.all || other.all,
        fresh: one.fresh || other.fresh,
      }

const drainRequests = async (
  options: InventoryReporterOptions,
  state: ReporterState,
  sender: () => void,
): Promise<void> => {
  if (state.busy) return
  state.busy = true
  for (let wanted = takeRequest(state); wanted !== null && !state.stopped; wanted = takeRequest(state)) {
    const missing = await collectOnce(options, state, { wanted, sender })
    state.failures = missing === null ? 0 : state.failures + 1
    if (missing !== null) scheduleRetry(options, state, { wanted: missing, sender })
  }
  state.busy = false
}

type CollectJob = { readonly wanted: CollectRequest; readonly sender: () => void }

/** Collects the requested sections. Returns a request for those that failed, or null if all succeeded. */
const collectOnce = async (
  options: InventoryReporterOptions,
  state: ReporterState,
  { wanted, sender }: CollectJob,
): Promise<CollectRequest | null> => {
  const startedAt = options.monotonic()
  try {
    const line = await withTimeout('reading the inventory', COLLECT_TIMEOUT_MS, () =>
      options.collect(wanted.all ? [] : [...wanted.sections], wanted.fresh),
    )
    cacheSections(options, state, { line, startedAt })
    sender()
    const failed = new Set(Object.keys(line.failed) as InventorySectionName[])
    return failed.size === 0 ? null : { sections: failed, all: false, fresh: wanted.fresh }
  } catch (error) {
    options.onError(error)
    return wanted
  }
}

/** Schedules a retry, so that callers needn't repeat their request and the inventory doesn't go stale. */
const scheduleRetry = (
  options: InventoryReporterOptions,
  state: ReporterState,
  { wanted, sender }: CollectJob,
): void => {
  state.missing = mergeRequests(state.missing, wanted)
  clearTimeout(state.retryTimer)
  if (state.stopped) return
  const afterMs = Math.min(
    options.everyMs ?? COLLECT_INTERVAL_MS,
    INITIAL_RETRY_MS * 2 ** (state.failures - 1),
  )
  state.retryTimer = setTimeout(() => {
    if (state.missing !== null) state.wanted = mergeRequests(state.wanted, state.missing)
    state.missing = null
    void drainRequests(options, state, sender)
  }, afterMs)
}

const takeRequest = (state: ReporterState): CollectRequest | null => {
  const { wanted } = state
  state.wanted = null
  return wanted
}

/** Caches the collected sections, dated from the start of their collection, and logs those that failed. */
const cacheSections = (
  options: InventoryReporterOptions,
  state: ReporterState,
  { line, startedAt }: { readonly line: InventoryOutput; readonly startedAt: number },
): void => {
  for (const [name, section] of Object.entries(line.sections) as [InventorySectionName, unknown][]) {
    if (section === undefined) continue
    state.cached.set(name, { section, at: startedAt })
    state.unsent.add(name)
  }
  const failed = Object.entries(line.failed).map(([name, reason]) => `${name}: ${reason}`)
  if (failed.length > 0) options.onError(new Error(`inventory: ${failed.join('; ')}`))
}

/**
 * Sends unsent sections within the coordinator's rate limit. Sections that fail to send are kept for the next
 * session.
 */
const createSender = (options: InventoryReporterOptions, state: ReporterState): (() => void) => {
  const send = (): void => {
    clearTimeout(state.sending)
    if (state.stopped || state.unsent.size === 0) return
    if (!state.bucket.take(options.monotonic())) {
      state.sending = setTimeout(send, 2_500)
      return
    }
    const names = [...state.unsent]
    state.unsent.clear()
    options.send(messageOf(options, state, names)).catch(() => {
      for (const name of names) state.unsent.add(name)
    })
  }
  return send
}

const messageOf = (
  options: InventoryReporterOptions,
  state: ReporterState,
  names: readonly InventorySectionName[],
): ToCoordinatorBody<'inventory'> => {
  const now = options.monotonic()
  const ages: Record<string, number> = {}
  const sections: Record<string, unknown> = {}
  for (const name of names) {
    const cached = state.cached.get(name)
    if (cached === undefined) continue
    ages[name] = Math.max(0, Math.round(now - cached.at))
    const stored = state.storedDigests.get(name)
    state.storedDigests.delete(name)
    if (stored === undefined || stored !== reportDigest(cached.section)) sections[name] = cached.section
  }
  return { ageMs: ages, sections: sections as Inventory }
}
