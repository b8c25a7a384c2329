import { createContext } from 'preact'
import { useContext, useEffect, useRef, useState } from 'preact/hooks'
import type { Live, Said, Session } from '@drover/protocol'
import type { RouteAnswer, RouteAsk } from '@drover/protocol/routes'
import { fill } from '@drover/protocol/say'
import type { Place } from '../route-of.ts'
import { type Called, Refusal } from './api.ts'
import type { Connection } from './session.ts'

/**
 * The context available to every screen. `now` follows the coordinator's clock and freezes while the overview
 * is stale.
 */
export type Page = Connection & {
  readonly url: string
  readonly place: Place
  readonly session: Session
  readonly live: Live
  readonly now: number
  readonly isStale: boolean
  /** True during the first render after the page loads. */
  readonly isFirst: boolean
  /**
   * Navigates to a URL. Pass `isSame` when staying on the same screen, to keep the focus and add no history
   * entry.
   */
  readonly go: (url: string, isSame?: boolean) => void
}

export const PageContext = createContext(null as unknown as Page)

export const usePage = (): Page => useContext(PageContext)

/** The result of an API query: the response, the error if there is one, and a function to refetch. */
export type Loaded<T> = {
  readonly value: T | null
  readonly refusal: Refusal | null
  readonly again: () => void
}

const EVERY_MS = 1_000

/**
 * Fetches a route, or nothing if the request is null. Refetches when `cause` changes, at most once a second.
 * The last successful response is kept while later requests fail.
 */
export const useAnswer = <K extends Called>(
  name: K,
  ask: RouteAsk<K> | null,
  cause: unknown = null,
): Loaded<RouteAnswer<K>> => {
  const { api, isStale } = usePage()
  const key = JSON.stringify(ask)
  const [loaded, setLoaded] = useState({
    key,
    value: null as RouteAnswer<K> | null,
    refusal: null as Refusal | null,
  })
  const [round, setRound] = useState(0)
  const last = useRef({ key: '', at: 0, asked: 0, taken: 0 }).current
  useEffect(() => {
    if (ask === null || isStale) return
    const load = async (): Promise<void> => {
      const mine = (last.asked += 1)
      Object.assign(last, { key, at: performance.now() })
      const answer = await api.call(name, ask).catch((error: unknown) => error as Refusal)
      if (mine < last.taken) return
      last.taken = mine
      if (!(answer instanceof Refusal)) return setLoaded({ key, value: answer, refusal: null })
      setLoaded((before) => ({ key, value: before.key === key ? before.value : null, refusal: answer }))
      if (answer.status === 0 || answer.status === 429)
        setTimeout(() => setRound((count) => count + 1), 3 * EVERY_MS)
    }
    const timer = setTimeout(() => void load(), last.key === key ? last.at + EVERY_MS - performance.now() : 0)
    return () => clearTimeout(timer)
  }, [key, cause, round, isStale])
  const again = (): void => {
    last.at = -EVERY_MS
    setRound((count) => count + 1)
  }
  return loaded.key === key ? { ...loaded, again } : { value: null, refusal: null, again }
}

/**
 * Returns a lookup for the remedies of the given findings. Remedies are fetched on demand, because bundling
 * them all would take up an eighth of the page.
 */
export const useRemedy = (
  all: readonly { readonly said: Said | null }[],
): ((said: Said) => string | null) => {
  const codes = [...new Set(all.flatMap(({ said }) => said?.code ?? []))].toSorted().join()
  const texts = useAnswer('finding.remedies', codes === '' ? null : { query: { codes } }).value
  return ({ code, args }) => fill(texts?.[code] ?? '', args) || null
}
