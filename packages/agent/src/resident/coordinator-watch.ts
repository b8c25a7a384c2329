import { randomUUID } from 'node:crypto'
import { errorMessageOf, type ToAgentBody } from '@drover/protocol'
import { COORDINATOR_ALERT_AFTER_MS } from '@drover/protocol/alerts'
import type { LinkState } from '../link/index.ts'
import { readWatchFile, type StoredWatch, writeWatchFile } from './state/watch-file.ts'

type Watch = ToAgentBody<'coordinator.watch'>

/** An alert or its resolution for one notification channel. The channel's settings are still encrypted. */
export type WatchAlert = Omit<Watch, 'channels'> & {
  readonly type: 'begun' | 'over'
  readonly cause: string
  readonly channel: Watch['channels'][number]
  /** The watch hasn't expired, so the alert is due only if the coordinator's Node and a workload are down. */
  readonly isEarly?: boolean
}

/** Why an early alert wasn't sent. It is no failure. */
export const NOT_DUE = "it isn't due"

type Options = {
  readonly file: string
  /** Resolves with why the alert didn't arrive, or with null. */
  readonly send: (alert: WatchAlert) => Promise<string | null>
  readonly log: (line: string) => void
}

/**
 * Sends an alert when the coordinator stops renewing its `coordinator.watch` request, and a resolution when
 * the coordinator is back.
 */
export type CoordinatorWatch = {
  readonly renew: (watch: Watch) => void
  readonly onLink: (state: LinkState) => void
}

const EARLY_AFTER_MS = 60_000
const RETRY_MS = { first: 30_000, max: 600_000 } as const

/** Keeps the state in memory too, so that a full disk doesn't stop an alert. */
const openStore = ({ file, log }: Options) => {
  let stored = readWatchFile(file, log)
  return {
    read: (): StoredWatch => stored,
    update: (fields: StoredWatch): void => {
      const before = JSON.stringify(stored)
      stored = { ...stored, ...fields }
      try {
        if (JSON.stringify(stored) !== before) writeWatchFile(file, stored)
      } catch (error) {
        log(`${file} can't be written: ${errorMessageOf(error)}`)
      }
    },
  }
}
type Store = ReturnType<typeof openStore>

const deliver = async ({ send, log }: Options, alert: WatchAlert): Promise<boolean> => {
  const failure = await send(alert)
  if (failure === NOT_DUE) return false
  const what = `the ${alert.type === 'over' ? 'resolution' : 'alert'} about the coordinator`
  log(
    failure === null
      ? `sent ${what} to ${alert.channel.name}`
      : `${what} didn't reach ${alert.channel.name}: ${failure}`,
  )
  return failure === null
}

/** Alerts the channels that haven't received the alert. Returns true once all have. */
const raise = async (options: Options, store: Store, isEarly: boolean): Promise<boolean> => {
  const { watch: current } = store.read()
  if (current === undefined) return true
  const { channels, ...about } = current
  const timing = isEarly ? { isEarly, afterMs: EARLY_AFTER_MS } : {}
  const { cause = randomUUID(), watch } = store.read().alert ?? {}
  let reached = watch?.channels ?? []
  const missing = (): Watch['channels'] =>
    channels.filter(({ name }) => !reached.some((one) => one.name === name))
  for (const channel of missing()) {
    if (await deliver(options, { ...about, ...timing, type: 'begun', cause, channel }))
      reached = [...reached, channel]
    store.update({ alert: { cause, watch: { ...about, channels: reached } } })
  }
  return missing().length === 0
}

/** Sends the resolution to the channels that got the alert. Returns true once all have it. */
const resolve = async (options: Options, store: Store): Promise<boolean> => {
  const { alert } = store.read()
  if (alert === undefined) return true
  const { channels, ...about } = alert.watch
  const left: Watch['channels'] = []
  for (const channel of channels)
    if (!(await deliver(options, { ...about, type: 'over', cause: alert.cause, channel }))) left.push(channel)
  store.update({ alert: left.length === 0 ? undefined : { ...alert, watch: { ...about, channels: left } } })
  return left.length === 0
}

export const startCoordinatorWatch = (options: Options): CoordinatorWatch => {
  const store = openStore(options)
  const timers: { early?: NodeJS.Timeout; expiry?: NodeJS.Timeout; retry?: NodeJS.Timeout } = {}
  const seen = { isAnswering: false, isLate: false, hasExpired: false, retryMs: RETRY_MS.first as number }
  let queue = Promise.resolve()

  const reconcile = async (): Promise<void> => {
    clearTimeout(timers.retry)
    const isDone = seen.isAnswering
      ? await resolve(options, store)
      : !seen.isLate || (await raise(options, store, !seen.hasExpired))
    if (!isDone) timers.retry = setTimeout(enqueue, seen.retryMs).unref()
    seen.retryMs = isDone ? RETRY_MS.first : Math.min(2 * seen.retryMs, RETRY_MS.max)
  }
  const enqueue = (): void => void (queue = queue.then(reconcile))
  const markLate = (): void => {
    seen.isLate = true
    seen.retryMs = RETRY_MS.first
    enqueue()
  }
  const expire = (): void => {
    // If the coordinator responds but doesn't renew the watch, it has chosen another host to watch it, or has
    // removed this host.
    if (seen.isAnswering) return store.update({ watch: undefined })
    seen.hasExpired = true
    markLate()
  }
  const restartTimer = (): void => {
    clearTimeout(timers.early)
    clearTimeout(timers.expiry)
    seen.isLate = false
    seen.hasExpired = false
    const { watch } = store.read()
    if (watch === undefined) return
    timers.expiry = setTimeout(expire, watch.afterMs).unref()
    // A longer limit announces a planned reboot, during which workloads are expected to be down.
    if (watch.afterMs === COORDINATOR_ALERT_AFTER_MS)
      timers.early = setTimeout(markLate, EARLY_AFTER_MS).unref()
  }
  restartTimer()
  return {
    renew: (watch) => {
      store.update({ watch: watch.channels.length === 0 ? undefined : watch })
      restartTimer()
    },
    onLink: (state) => {
      if (state.kind === 'connecting') return
      const wasAnswering = seen.isAnswering
      seen.isAnswering = state.kind === 'open' || (state.kind === 'waiting' && state.cause.code === 'refused')
      if (seen.isAnswering === wasAnswering) return
      if (seen.isAnswering) restartTimer()
      enqueue()
    },
  }
}
