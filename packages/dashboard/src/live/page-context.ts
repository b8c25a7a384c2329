import { createContext } from 'preact'
import { useContext, useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { ClusterOverview, Overview, Session } from '@drover/protocol'
import type { RouteResponse, RouteInput } from '@drover/protocol/routes'
import type { PageLocation } from '../page-location.ts'
import { type CallableRoute, RequestError } from './api.ts'
import type { Connection } from './session.ts'

/**
 * The context available to every screen. `now` follows the coordinator's clock and freezes while the overview
 * is stale.
 */
export type PageContextValue = Connection & {
  readonly url: string
  readonly place: PageLocation
  readonly session: Session
  readonly live: Overview
  readonly now: number
  readonly isStale: boolean
  /** The failed queries of the current screen that no section shows. */
  readonly failedReads: readonly Read[]
  readonly setFailedReads: (change: (reads: readonly Read[]) => readonly Read[]) => void
  /** True during the first render after the page loads. */
  readonly isFirst: boolean
  /**
   * Navigates to a URL. Pass `isSame` when staying on the same screen, to keep the focus and add no history
   * entry.
   */
  readonly go: (url: string, isSame?: boolean) => void
}

export const PageContext = createContext(null as unknown as PageContextValue)

export const usePage = (): PageContextValue => useContext(PageContext)

/** How an API query's last request went, and a function to refetch. */
export type Read = {
  readonly refusal: RequestError | null
  /** When the last successful response arrived. */
  readonly at: number | null
  readonly again: () => void
}

export type QueryResult<T> = Read & { readonly value: T | null }

const NOT_LOADED = { value: null, refusal: null, at: null }

const MIN_REFETCH_INTERVAL_MS = 1_000

/**
 * Calls an API route, unless the request is null. Refetches when the `cause` dependency changes, at most once
 * a second. The last successful response is kept while later requests fail. The caller must show a failure,
 * by passing the result to a section's `read` or to `ReadError`.
 */
export const useSectionQuery = <K extends CallableRoute>(
  name: K,
  request: RouteInput<K> | null,
  cause: unknown = null,
): QueryResult<RouteResponse<K>> => {
  const { api, isStale, now } = usePage()
  const key = JSON.stringify(request)
  const [loaded, setLoaded] = useState<Omit<QueryResult<RouteResponse<K>>, 'again'> & { key: string }>({
    ...NOT_LOADED,
    key,
  })
  const [round, setRound] = useState(0)
  const last = useRef({ key: '', at: 0, requested: 0, applied: 0, now }).current
  last.now = now
  useEffect(() => {
    if (request === null || isStale) return
    const load = async (): Promise<void> => {
      const requestNumber = (last.requested += 1)
      Object.assign(last, { key, at: performance.now() })
      const response = await api.call(name, request).catch((error: unknown) => error as RequestError)
      if (requestNumber < last.applied) return
      last.applied = requestNumber
      if (!(response instanceof RequestError))
        return setLoaded({ key, value: response, refusal: null, at: last.now })
      setLoaded((before) => ({ ...(before.key === key ? before : NOT_LOADED), key, refusal: response }))
      if (response.status === 0 || response.status === 429)
        setTimeout(() => setRound((count) => count + 1), 3 * MIN_REFETCH_INTERVAL_MS)
    }
    const timer = setTimeout(
      () => void load(),
      last.key === key ? last.at + MIN_REFETCH_INTERVAL_MS - performance.now() : 0,
    )
    return () => clearTimeout(timer)
  }, [key, cause, round, isStale])
  const again = (): void => {
    last.at = -MIN_REFETCH_INTERVAL_MS
    setRound((count) => count + 1)
  }
  return { ...(loaded.key === key ? loaded : NOT_LOADED), again }
}

/** Like {@link useSectionQuery}, but the page shows a failure above the screen, and marks the screen as old. */
export const useQuery: typeof useSectionQuery = (name, request, cause) => {
  const { setFailedReads } = usePage()
  const query = useSectionQuery(name, request, cause)
  useLayoutEffect(() => {
    if (query.refusal === null) return
    setFailedReads((reads) => [...reads, query])
    return () => setFailedReads((reads) => reads.filter((read) => read !== query))
  }, [query.refusal])
  return query
}

/** Counts it as a failure if the coordinator answers with what it last knew, because no server has reported. */
export const withReportedError = <T extends { readonly error?: string | null | undefined }>(
  query: QueryResult<T>,
): QueryResult<T> => {
  const message = query.value?.error ?? null
  return message === null || query.refusal !== null
    ? query
    : { ...query, at: null, refusal: new RequestError(502, { message }) }
}

/** A `cause` for `useQuery` that changes at this interval, for what isn't in the live overview. */
export const usePollingRound = (everyMs = 3_000): number => Math.floor(usePage().now / everyMs)

/**
 * A `cause` for `useQuery` that changes when a cluster's run starts or ends. It also changes every ten
 * seconds, because a short run may never appear in the overview.
 */
export const useRunChanges = (run: ClusterOverview['run']): string =>
  JSON.stringify([run?.id, run?.state, usePollingRound(10_000)])
