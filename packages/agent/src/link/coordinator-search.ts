import { openPinnedSocket } from '@drover/protocol/node'
import type { DisconnectCause, LinkCoordinator, LinkStore } from './types.ts'

/**
 * Looks for the coordinator's certificate at all of its possible addresses while the host is disconnected. It
 * runs beside the usual attempts, so it never delays them, and they delay it with neither timeouts nor
 * backoff.
 */
export type CoordinatorSearch = {
  /**
   * Starts the search if it isn't running. The signal aborts when the search stops, or finds the coordinator
   * at another URL than the one that is being tried.
   */
  readonly interrupted: (trying?: string) => AbortSignal
  /** Makes this URL the next to be tried, without a pause. */
  readonly noteFound: (url: string) => void
  /** Returns the URL that was found, once. */
  readonly takeFound: () => string | null
  /**
   * If a coordinator ended an attempt, the search skips that URL until the retry is due. One that turned the
   * host away is skipped for several rounds, so that it doesn't hide another.
   */
  readonly noteFailure: (url: string, cause: DisconnectCause, retryInMs: number) => void
  readonly stop: () => void
}

type Sources = { readonly coordinator: LinkCoordinator; readonly store: LinkStore }
type SearchOptions = { readonly everyMs: number; readonly urls: () => Promise<readonly string[]> }

const PROBE_TIMEOUT_MS = 5_000
const NOT_REACHED: readonly DisconnectCause['code'][] = ['unreachable', 'timeout', 'pin-mismatch']

/** Resolves with the URL if the coordinator's certificate is there, and rejects otherwise. It sends no data. */
const probe = async (coordinator: LinkCoordinator, url: string, signal: AbortSignal): Promise<string> => {
  const pinned = await openPinnedSocket({
    url: new URL(url),
    pin: coordinator.pin,
    timeoutMs: PROBE_TIMEOUT_MS,
    signal,
    proxies: coordinator.proxies?.() ?? null,
  })
  if (!pinned.ok) throw new Error(pinned.detail)
  pinned.socket.destroy()
  return url
}

export const createCoordinatorSearch = (
  { coordinator, store: { takeover } }: Sources,
  { everyMs, urls }: SearchOptions,
): CoordinatorSearch => {
  const notBefore = new Map<string, number>()
  let waiter: { readonly abort: AbortController; readonly trying: string | undefined } | null = null
  let found: string | null = null
  let running: AbortController | null = null

  const searchOnce = async (signal: AbortSignal): Promise<void> => {
    const all = new Set([...(await urls()), ...(takeover?.read().fallbacks ?? [])])
    const due = [...all].filter(
      (url) => url !== waiter?.trying && performance.now() >= (notBefore.get(url) ?? 0),
    )
    const url = await Promise.any(due.map((one) => probe(coordinator, one, AbortSignal.any([signal]))))
    if (signal.aborted || url === waiter?.trying) return
    found = url
    waiter?.abort.abort()
  }
  const start = (): AbortController => {
    const search = new AbortController()
    // The random part spreads the hosts out, because they all lose the coordinator at once.
    const timer = setInterval(
      () => void searchOnce(search.signal).catch(() => undefined),
      (everyMs * (1 + Math.random())) / 2,
    )
    search.signal.addEventListener('abort', () => clearInterval(timer))
    return search
  }
  return {
    interrupted: (trying) => {
      if (running === null && (takeover?.epoch() ?? 0) > 0) running = start()
      waiter = { abort: new AbortController(), trying }
      if (found !== null) waiter.abort.abort()
      return waiter.abort.signal
    },
    noteFound: (url) => void (found = url),
    takeFound: () => {
      const url = found
      found = null
      return url
    },
    noteFailure: (url, { code }, retryInMs) => {
      const pauseMs =
        code === 'refused' || code === 'superseded' ? Math.max(retryInMs, 3 * everyMs) : retryInMs
      if (!NOT_REACHED.includes(code)) notBefore.set(url, performance.now() + pauseMs)
    },
    stop: () => {
      running?.abort()
      waiter?.abort.abort()
      ;[running, waiter, found] = [null, null, null]
    },
  }
}
