import { lanAddressesFor, openPinnedSocket, searchLan } from '@drover/protocol/node'
import type { DisconnectCause, LinkCoordinator, LinkStore } from './types.ts'

/**
 * Looks for the coordinator's certificate at all of its possible addresses while the host is disconnected. If
 * the coordinator was last on the host's own network, that network is searched too. The search runs in
 * parallel with the usual connection attempts, so neither delays the other.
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
   * If a coordinator ended an attempt, the search skips that URL until the retry is due. A coordinator that
   * refused the host or was replaced is skipped for several rounds, so that the search can find another
   * coordinator.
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

/**
 * True for the rounds that also search the host's own network. They start at round 2, by which a restarting
 * coordinator is back. They then become rare, because a coordinator may stay off for days.
 */
const isLanRound = (round: number): boolean => [2, 4, 8].includes(round) || round % 16 === 0

const searchOwnNetwork = async (
  { store, coordinator }: Sources,
  options: { readonly signal: AbortSignal; readonly isSkipped: (url: string) => boolean },
): Promise<string | null> => {
  const { url, lanInterface = '' } = store.takeover?.read() ?? {}
  if (url === undefined) return null
  for (const ownCidr of Object.values(lanAddressesFor(lanInterface, coordinator.lanAddresses?.() ?? {}))) {
    const found = await searchLan({ ...options, ownCidr, url, pin: coordinator.pin })
    if (found !== null) return found
  }
  return null
}

export const createCoordinatorSearch = (
  sources: Sources,
  { everyMs, urls }: SearchOptions,
): CoordinatorSearch => {
  const { coordinator, store } = sources
  const { takeover } = store
  const notBefore = new Map<string, number>()
  /** The coordinators that refused the host or were replaced. They don't end the search for another one. */
  const rejecting = new Set<string>()
  let waiter: { readonly abort: AbortController; readonly trying: string | undefined } | null = null
  let found: string | null = null
  let running: AbortController | null = null
  /** The rounds since a coordinator last answered, other than one that had already rejected the host. */
  let round = 0

  const isDue = (url: string): boolean =>
    url !== waiter?.trying && performance.now() >= (notBefore.get(url) ?? 0)
  const isSkipped = (url: string): boolean => rejecting.has(url) || !isDue(url)
  const orInLan = async (known: string | null, signal: AbortSignal): Promise<string | null> =>
    known !== null && !rejecting.has(known)
      ? known
      : ((await searchOwnNetwork(sources, { signal, isSkipped })) ?? known)
  const searchOnce = async (signal: AbortSignal): Promise<void> => {
    const all = new Set([...(await urls()), ...rejecting, ...(takeover?.read().fallbacks ?? [])])
    round += 1
    const triesLan = isLanRound(round)
    const probes = [...all].filter(isDue).map((one) => probe(coordinator, one, AbortSignal.any([signal])))
    const known = await Promise.any(probes).catch(() => null)
    const url = triesLan ? await orInLan(known, signal) : known
    if (url === null || signal.aborted || !isDue(url)) return
    found = url
    waiter?.abort.abort()
  }
  const start = (): AbortController => {
    const search = new AbortController()
    round = 0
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
      if (NOT_REACHED.includes(code)) return
      const isRejected = code === 'refused' || code === 'superseded'
      notBefore.set(url, performance.now() + Math.max(retryInMs, isRejected ? 3 * everyMs : 0))
      if (!rejecting.has(url)) round = 0
      if (isRejected) rejecting.add(url)
    },
    stop: () => {
      running?.abort()
      waiter?.abort.abort()
      rejecting.clear()
      running = null
      waiter = null
      found = null
    },
  }
}
