import type { Live, LiveChange } from '@drover/protocol'
import { changesIn } from '@drover/protocol/say'
import { type Api, Refusal } from './api.ts'
import { ageOf, STALE_MS, stamp } from './store.ts'

/** An update that the reading tab publishes to all tabs, including itself. */
export type Word = { readonly picture: Live } | { readonly change: LiveChange } | { readonly retryAt: number }

/** Options for reading the overview stream. A `nudge` event on `nudges` triggers an immediate retry. */
export type Reading = {
  readonly api: Api
  readonly seq: () => number | null
  readonly tell: (word: Word) => void
  readonly nudges: EventTarget
  readonly signal: AbortSignal
}

const LONGEST_PAUSE_MS = 30_000

/**
 * Reads until the stream ends or goes quiet. A watchdog is needed because the browser reports no error for a
 * connection that died during sleep or a network change.
 */
const readOnce = async (
  { api, seq, tell, signal }: Reading,
  isAfresh: boolean,
  onWord: () => void,
): Promise<void> => {
  const silence = new AbortController()
  let heard = stamp()
  const watchdog = setInterval(() => ageOf(heard) > STALE_MS && silence.abort(), 1_000)
  try {
    if (isAfresh || seq() === null) tell({ picture: await api.call('live.read', {}) })
    const { body } = await api.follow(seq() ?? 0, AbortSignal.any([signal, silence.signal]))
    const reader = body?.pipeThrough(new TextDecoderStream()).getReader()
    // Safari can't iterate a stream.
    const pieces = { [Symbol.asyncIterator]: () => ({ next: () => reader?.read() }) } as AsyncIterable<string>
    for await (const change of changesIn(pieces)) {
      heard = stamp()
      onWord()
      tell({ change })
    }
  } finally {
    clearInterval(watchdog)
    silence.abort()
  }
}

const pause = ({ nudges, signal }: Reading, ms: number): Promise<void> =>
  new Promise((resolve) => {
    const over = AbortSignal.any([signal, AbortSignal.timeout(Math.round(ms))])
    over.addEventListener('abort', () => resolve())
    nudges.addEventListener('nudge', () => resolve(), { signal: over })
  })

/** Keeps the overview up to date until the signal aborts, reconnecting with exponential backoff. */
export const readStream = async (reading: Reading): Promise<void> => {
  let [failures, isAfresh] = [0, false]
  while (!reading.signal.aborted) {
    const error: unknown = await readOnce(reading, isAfresh, () => (failures = 0)).catch(
      (thrown: unknown) => thrown,
    )
    const isGone = error instanceof Refusal && error.status === 410
    if (isGone && !isAfresh) {
      isAfresh = true
      continue
    }
    isAfresh = false
    const ms = Math.min(LONGEST_PAUSE_MS, 1_000 * 2 ** failures) * (0.5 + Math.random() / 2)
    failures += 1
    if (failures > 1) reading.tell({ retryAt: Date.now() + ms })
    await pause(reading, ms)
  }
}
