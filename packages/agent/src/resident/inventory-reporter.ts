import type { FromAgent, Inventory, SectionName } from '@drover/protocol'
import { createTokenBucket, type TokenBucket } from '@drover/protocol/wire'
import type { InventoryLine } from '../inventory/inventory-line.ts'
import { within } from './within.ts'

export type InventoryReporterOptions = {
  /**
   * Collects these sections (all if empty) in a child process. `fresh` repeats the measurements that are
   * otherwise cached for a day.
   */
  readonly collect: (sections: readonly SectionName[], fresh: boolean) => Promise<InventoryLine>
  /** Resolves when written; rejects where there is no session. */
  readonly send: (message: FromAgent<'inventory'>) => Promise<void>
  readonly monotonic: () => number
  readonly onError: (error: unknown) => void
  readonly everyMs?: number
}

/** Collects and sends the inventory until stopped, with one child process at a time. */
export type InventoryReporter = {
  /** Queues a collection of these sections (all if empty). */
  readonly collect: (sections: readonly SectionName[], fresh?: boolean) => void
  /** Sends every cached section with its age. Called when a session opens. */
  readonly resend: () => void
  readonly stop: () => void
}

/** Ten minutes, because the planner won't use an inventory older than 15 minutes. */
const EVERY_MS = 600_000
/** A backstop: the child process has its own, much shorter timeout. */
const COLLECT_MS = 120_000
/** Failed sections are retried after 5 s. The delay then doubles, up to the regular collection interval. */
const AGAIN_MS = 5_000
/** The coordinator accepts one inventory per 10 s with a burst of 30, plus any that it requested. */
const PACE = { perSecond: 0.08, burst: 20 } as const

type Known = { readonly section: unknown; readonly at: number }
type Wanted = { readonly sections: ReadonlySet<SectionName>; readonly all: boolean; readonly fresh: boolean }
type State = {
  readonly known: Map<SectionName, Known>
  readonly unsent: Set<SectionName>
  wanted: Wanted | null
  busy: boolean
  stopped: boolean
  timer: NodeJS.Timeout | undefined
  sending: NodeJS.Timeout | undefined
  /** The number of consecutive failed collections, followed by the state of the next retry. */
  failures: number
  missing: Wanted | null
  again: NodeJS.Timeout | undefined
  readonly bucket: TokenBucket
}

/** Collects the full inventory immediately and then every ten minutes. */
export const startInventoryReporter = (options: InventoryReporterOptions): InventoryReporter => {
  const state: State = {
    known: new Map(),
    unsent: new Set(),
    wanted: null,
    busy: false,
    stopped: false,
    timer: undefined,
    sending: undefined,
    failures: 0,
    missing: null,
    again: undefined,
    bucket: createTokenBucket(PACE),
  }
  const sender = createSender(options, state)
  const want = (sections: readonly SectionName[], fresh = false): void => {
    if (fresh) state.bucket.give(options.monotonic())
    state.wanted = both(state.wanted, { sections: new Set(sections), all: sections.length === 0, fresh })
    void run(options, state, sender)
  }
  state.timer = setInterval(() => want([]), options.everyMs ?? EVERY_MS)
  want([])
  return {
    collect: want,
    resend: () => {
      for (const name of state.known.keys()) state.unsent.add(name)
      sender()
    },
    stop: () => {
      state.stopped = true
      clearInterval(state.timer)
      clearTimeout(state.sending)
      clearTimeout(state.again)
    },
  }
}

const both = (one: Wanted | null, other: Wanted): Wanted =>
  one === null
    ? other
    : {
        sections: new Set([...one.sections, ...other.sections]),
        all: one.all || other.all,
        fresh: one.fresh || other.fresh,
      }

const run = async (options: InventoryReporterOptions, state: State, sender: () => void): Promise<void> => {
  if (state.busy) return
  state.busy = true
  for (let wanted = takeWanted(state); wanted !== null && !state.stopped; wanted = takeWanted(state)) {
    const missing = await readOnce(options, state, { wanted, sender })
    state.failures = missing === null ? 0 : state.failures + 1
    if (missing !== null) readAgain(options, state, { wanted: missing, sender })
  }
  state.busy = false
}

type Reading = { readonly wanted: Wanted; readonly sender: () => void }

/** Collects the requested sections. Returns a request for those that failed, or null if all succeeded. */
const readOnce = async (
  options: InventoryReporterOptions,
  state: State,
  { wanted, sender }: Reading,
): Promise<Wanted | null> => {
  const startedAt = options.monotonic()
  try {
    const line = await within('reading the inventory', COLLECT_MS, () =>
      options.collect(wanted.all ? [] : [...wanted.sections], wanted.fresh),
    )
    keep(options, state, { line, startedAt })
    sender()
    const failed = new Set(Object.keys(line.failed) as SectionName[])
    return failed.size === 0 ? null : { sections: failed, all: false, fresh: wanted.fresh }
  } catch (error) {
    options.onError(error)
    return wanted
  }
}

/** Schedules a retry, so that callers needn't repeat their request and the inventory doesn't go stale. */
const readAgain = (options: InventoryReporterOptions, state: State, { wanted, sender }: Reading): void => {
  state.missing = both(state.missing, wanted)
  clearTimeout(state.again)
  if (state.stopped) return
  const afterMs = Math.min(options.everyMs ?? EVERY_MS, AGAIN_MS * 2 ** (state.failures - 1))
  state.again = setTimeout(() => {
    if (state.missing !== null) state.wanted = both(state.wanted, state.missing)
    state.missing = null
    void run(options, state, sender)
  }, afterMs)
}

const takeWanted = (state: State): Wanted | null => {
  const { wanted } = state
  state.wanted = null
  return wanted
}

/** A section's age counts from the start of its collection. */
const keep = (
  options: InventoryReporterOptions,
  state: State,
  { line, startedAt }: { readonly line: InventoryLine; readonly startedAt: number },
): void => {
  for (const [name, section] of Object.entries(line.sections) as [SectionName, unknown][]) {
    if (section === undefined) continue
    state.known.set(name, { section, at: startedAt })
    state.unsent.add(name)
  }
  const failed = Object.entries(line.failed).map(([name, reason]) => `${name}: ${reason}`)
  if (failed.length > 0) options.onError(new Error(`inventory: ${failed.join('; ')}`))
}

/**
 * Sends unsent sections within the coordinator's rate limit. Sections that fail to send are kept for the next
 * session.
 */
const createSender = (options: InventoryReporterOptions, state: State): (() => void) => {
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
  state: State,
  names: readonly SectionName[],
): FromAgent<'inventory'> => {
  const now = options.monotonic()
  const ages: Record<string, number> = {}
  const sections: Record<string, unknown> = {}
  for (const name of names) {
    const known = state.known.get(name)
    if (known === undefined) continue
    ages[name] = Math.max(0, Math.round(now - known.at))
    sections[name] = known.section
  }
  return { ageMs: ages, sections: sections as Inventory }
}
