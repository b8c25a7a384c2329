import type { Overview, OverviewChange } from '@drover/protocol'
import { parseOverviewChanges } from '@drover/protocol/summary'
import { type Api, RequestError } from './api.ts'
import { elapsedMs, STALE_AFTER_MS, readClocks } from './store.ts'

/** An update that the browser tab reading the live stream broadcasts to all tabs, including itself. */
export type StreamUpdate =
  | { readonly picture: Overview }
  | { readonly change: OverviewChange }
  | { readonly retryAt: number }

/** Options for reading the overview stream. A `nudge` event on `nudges` triggers an immediate retry. */
type StreamOptions = {
  readonly api: Api
  readonly seq: () => number | null
  readonly publish: (update: StreamUpdate) => void
  readonly nudges: EventTarget
  readonly signal: AbortSignal
}

const MAX_BACKOFF_MS = 30_000

/**
 * Reads until the stream ends or goes quiet. A watchdog is needed because the browser reports no error for a
 * connection that died during sleep or a network change.
 */
const readOnce = async (
  { api, seq, publish, signal }: StreamOptions,
  needsFullReload: boolean,
  onUpdate: () => void,
): Promise<void> => {
  const silence = new AbortController()
  let lastUpdate = readClocks()
  const watchdog = setInterval(() => elapsedMs(lastUpdate) > STALE_AFTER_MS && silence.abort(), 1_000)
  try {
    if (needsFullReload || seq() === null) publish({ picture: await api.call('live.read', { query: {} }) })
    const { body } = await api.follow(seq() ?? 0, AbortSignal.any([signal, silence.signal]))
    const reader = body?.pipeThrough(new TextDecoderStream()).getReader()
    // Wraps the reader in an async iterable, because Safari doesn't support `for await` on a ReadableStream.
    const chunks = { [Symbol.asyncIterator]: () => ({ next: () => reader?.read() }) } as AsyncIterable<string>
    for await (const change of parseOverviewChanges(chunks)) {
      lastUpdate = readClocks()
      onUpdate()
      publish({ change })
    }
  } finally {
    clearInterval(watchdog)
    silence.abort()
  }
}

const pause = ({ nudges, signal }: StreamOptions, ms: number): Promise<void> =>
  new Promise((resolve) => {
    const over = AbortSignal.any([signal, AbortSignal.timeout(Math.round(ms))])
    over.addEventListener('abort', () => resolve())
    nudges.addEventListener('nudge', () => resolve(), { signal: over })
  })

/** Keeps the overview up to date until the signal aborts, reconnecting with exponential backoff. */
export const readOverviewStream = async (options: StreamOptions): Promise<void> => {
  let failures = 0
  let needsFullReload = false
  while (!options.signal.aborted) {
    const error: unknown = await readOnce(options, needsFullReload, () => (failures = 0)).catch(
      (thrown: unknown) => thrown,
    )
    const isGone = error instanceof RequestError && error.status === 410
    if (isGone && !needsFullReload) {
      needsFullReload = true
      continue
    }
    needsFullReload = false
    const ms = Math.min(MAX_BACKOFF_MS, 1_000 * 2 ** failures) * (0.5 + Math.random() / 2)
    failures += 1
    if (failures > 1) options.publish({ retryAt: Date.now() + ms })
    await pause(options, ms)
  }
}
