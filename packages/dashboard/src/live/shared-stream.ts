import { applyOverviewChange } from '@drover/protocol/summary'
import type { Api } from './api.ts'
import { elapsedMs, STALE_AFTER_MS, readClocks, type Store } from './store.ts'
import { readOverviewStream, type StreamUpdate } from './stream.ts'

const CHANNEL_NAME = 'drover-live'
/** How long a hidden browser tab keeps reading the coordinator's stream of live updates. */
const HIDDEN_TAB_TIMEOUT_MS = 5 * 60_000

/**
 * The delay before the live update stream opens, which lets the page render its first data. The stream then
 * delivers any missed changes.
 */
const FIRST_RENDER_DELAY_MS = 100

/**
 * A message between browser tabs, only one of which reads the live update stream. `ask` requests the current
 * overview from that tab, and `nudge` tells it to reconnect immediately.
 */
type TabMessage = StreamUpdate | 'ask' | 'nudge'

/** One tab's handle on the overview stream that all tabs share. */
export type SharedStream = { readonly tryNow: () => void; readonly stop: () => void }

/** Applies a stream update to the store. Returns false if earlier changes are missing. */
const applyUpdate = (store: Store, update: StreamUpdate): boolean => {
  const { live } = store.get()
  if ('retryAt' in update) store.set(update)
  else {
    const next = 'picture' in update ? update.picture : live && applyOverviewChange(live, update.change)
    if (next === null) return false
    store.set({ live: next, lastUpdate: readClocks(), retryAt: null })
  }
  return true
}

/** Queues for the cross-tab lock, and reads the stream while holding it. */
const createStreamLock = (read: (signal: AbortSignal) => Promise<void>) => {
  let mine: AbortController | null = null
  let isReading = false
  const leave = (): void => {
    mine?.abort()
    mine = null
  }
  const queue = (steal: boolean): void => {
    leave()
    const own = (mine = new AbortController())
    const hold = async (): Promise<void> => {
      isReading = true
      own.signal.addEventListener('abort', () => (isReading = false))
      await read(own.signal)
    }
    navigator.locks
      .request(CHANNEL_NAME, steal ? { steal } : { signal: own.signal }, hold)
      .catch(() => mine === own && leave())
  }
  return { queue, leave, isQueued: () => mine !== null, isReading: () => isReading }
}

/**
 * Shares one stream per browser: the tab that holds the lock reads it and broadcasts each update to the other
 * tabs.
 */
export const shareOverviewStream = (store: Store, api: Api): SharedStream => {
  const channel = new BroadcastChannel(CHANNEL_NAME)
  const nudges = new EventTarget()
  const post = (message: TabMessage): void => channel.postMessage(message)
  const publish = (update: StreamUpdate): void => (applyUpdate(store, update), post(update))
  const end = new AbortController()
  // Each tab fetches its first overview itself, which is faster than finding out whether another tab is
  // reading the stream.
  const first = api
    .call('live.read', { query: {} })
    .then(
      (picture) => !end.signal.aborted && store.get().live === null && applyUpdate(store, { picture }),
      () => post('ask'),
    )
    .then(() => new Promise((next) => setTimeout(next, FIRST_RENDER_DELAY_MS)))
  const lock = createStreamLock(async (signal) => {
    await first
    await readOverviewStream({ api, seq: () => store.get().live?.seq ?? null, publish, nudges, signal })
  })
  const nudge = (): boolean => nudges.dispatchEvent(new Event('nudge'))
  const shareOverview = (): void => {
    const { live, lastUpdate, retryAt } = store.get()
    if (live !== null && retryAt === null && lock.isReading())
      post({ picture: { ...live, at: live.at + Math.round(elapsedMs(lastUpdate)) } })
  }
  channel.onmessage = ({ data }: MessageEvent<TabMessage>) => {
    if (data === 'ask') shareOverview()
    else if (data === 'nudge') nudge()
    else if (!applyUpdate(store, data)) post('ask')
  }
  let seen = readClocks()
  let queued = readClocks()
  const poll = (): void => {
    if (!document.hidden) seen = readClocks()
    if (elapsedMs(seen) > HIDDEN_TAB_TIMEOUT_MS) return lock.leave()
    const isAbandoned =
      !document.hidden &&
      !lock.isReading() &&
      Math.min(elapsedMs(store.get().lastUpdate), elapsedMs(queued)) > STALE_AFTER_MS
    if (lock.isQueued() && !isAbandoned) return
    queued = readClocks()
    lock.queue(isAbandoned)
  }
  const tryNow = (): void => (poll(), nudge(), post('nudge'))
  addEventListener('online', tryNow, { signal: end.signal })
  document.addEventListener('visibilitychange', tryNow, { signal: end.signal })
  const timer = setInterval(poll, 1_000)
  poll()
  return {
    tryNow,
    stop: () => {
      end.abort()
      clearInterval(timer)
      lock.leave()
      channel.onmessage = null
    },
  }
}
