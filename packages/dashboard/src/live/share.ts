import { applyChange } from '@drover/protocol/say'
import type { Api } from './api.ts'
import { ageOf, STALE_MS, stamp, type Store } from './store.ts'
import { readStream, type Word } from './stream.ts'

const NAME = 'drover-live'
/** How long a hidden tab keeps reading the stream. */
const HIDDEN_MS = 5 * 60_000

/**
 * Gives the first overview time to render before the stream opens. The stream then delivers any missed
 * changes.
 */
const DRAW_MS = 100

/** `ask` requests the current overview from the reading tab. `nudge` tells that tab to retry immediately. */
type Message = Word | 'ask' | 'nudge'

/** One tab's handle on the overview stream that all tabs share. */
export type Shared = { readonly tryNow: () => void; readonly stop: () => void }

/** Applies a stream update to the store. Returns false if earlier changes are missing. */
const take = (store: Store, word: Word): boolean => {
  const { live } = store.get()
  if ('retryAt' in word) store.set(word)
  else {
    const next = 'picture' in word ? word.picture : live && applyChange(live, word.change)
    if (next === null) return false
    store.set({ live: next, heard: stamp(), retryAt: null })
  }
  return true
}

/** Queues for the cross-tab lock, and reads the stream while holding it. */
const createTurns = (read: (signal: AbortSignal) => Promise<void>) => {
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
      .request(NAME, steal ? { steal } : { signal: own.signal }, hold)
      .catch(() => mine === own && leave())
  }
  return { queue, leave, isQueued: () => mine !== null, isReading: () => isReading }
}

/**
 * Shares one stream per browser: the tab that holds the lock reads it and broadcasts each update to the other
 * tabs.
 */
export const shareLive = (store: Store, api: Api): Shared => {
  const [channel, nudges] = [new BroadcastChannel(NAME), new EventTarget()]
  const post = (message: Message): void => channel.postMessage(message)
  const tell = (word: Word): void => (take(store, word), post(word))
  const end = new AbortController()
  // Each tab fetches its first overview itself, which is faster than finding out whether another tab is
  // reading the stream.
  const first = api
    .call('live.read', {})
    .then(
      (picture) => !end.signal.aborted && store.get().live === null && take(store, { picture }),
      () => post('ask'),
    )
    .then(() => new Promise((next) => setTimeout(next, DRAW_MS)))
  const turns = createTurns(async (signal) => {
    await first
    await readStream({ api, seq: () => store.get().live?.seq ?? null, tell, nudges, signal })
  })
  const nudge = (): boolean => nudges.dispatchEvent(new Event('nudge'))
  const answer = (): void => {
    const { live, heard, retryAt } = store.get()
    if (live !== null && retryAt === null && turns.isReading())
      post({ picture: { ...live, at: live.at + Math.round(ageOf(heard)) } })
  }
  channel.onmessage = ({ data }: MessageEvent<Message>) => {
    if (data === 'ask') answer()
    else if (data === 'nudge') nudge()
    else if (!take(store, data)) post('ask')
  }
  let [seen, queued] = [stamp(), stamp()]
  const look = (): void => {
    if (!document.hidden) seen = stamp()
    if (ageOf(seen) > HIDDEN_MS) return turns.leave()
    const isDeserted =
      !document.hidden && !turns.isReading() && Math.min(ageOf(store.get().heard), ageOf(queued)) > STALE_MS
    if (turns.isQueued() && !isDeserted) return
    queued = stamp()
    turns.queue(isDeserted)
  }
  const tryNow = (): void => (look(), nudge(), post('nudge'))
  addEventListener('online', tryNow, { signal: end.signal })
  document.addEventListener('visibilitychange', tryNow, { signal: end.signal })
  const timer = setInterval(look, 1_000)
  look()
  return {
    tryNow,
    stop: () => {
      end.abort()
      clearInterval(timer)
      turns.leave()
      channel.onmessage = null
    },
  }
}
