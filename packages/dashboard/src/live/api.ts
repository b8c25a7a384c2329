import type { Problem } from '@drover/protocol'
import {
  API_LEVEL,
  API_LEVEL_HEADER,
  fillPath,
  type JsonRoute,
  type PageRoute,
  type Parts,
  type Route,
  type RouteAnswer,
  type RouteAsk,
} from '@drover/protocol/routes'

/** Put in by the bundler: of the table of routes, only what the page needs. */
declare const PAGE_CALLS: Readonly<
  Record<PageRoute | 'session.begin', Pick<Route, 'method' | 'path' | 'right'>>
>
/** See {@link PAGE_CALLS}. */
export const CALLS = PAGE_CALLS

/** The routes that the page calls for an answer. */
export type Called = (PageRoute | 'session.begin') & JsonRoute

/** A request that came to nothing; status 0: no answer came, so it may have been done all the same. */
export class Refusal extends Error {
  readonly status: number
  readonly problem: Partial<Problem>
  /** `problem`: as far as the coordinator has said one. */
  constructor(status: number, problem: Partial<Problem>) {
    super(problem.message ?? "the coordinator didn't answer")
    this.status = status
    this.problem = problem
  }
}

/** Where the key of the session is kept; all tabs share it. */
export const KEY = 'drover-key'

/** The coordinator's API, with the key of the session. */
export type Api = {
  /** Throws a {@link Refusal}. `once`: the same request with the same text here is done once. */
  readonly call: <K extends Called>(name: K, ask: RouteAsk<K>, once?: string) => Promise<RouteAnswer<K>>
  readonly follow: (after: number, signal: AbortSignal) => Promise<Response>
}

const LIMIT_MS = 60_000

const unanswered = (): never => {
  throw new Refusal(0, {})
}

/** `onSignedOut` is called before a request fails for lack of a session. */
export const createApi = (onSignedOut: () => void): Api => {
  const send = async (
    url: string,
    { headers, ...init }: Omit<RequestInit, 'headers'> & { headers?: object },
  ): Promise<Response> => {
    const key = localStorage.getItem(KEY) ?? ''
    const answer = await fetch(url, {
      ...init,
      cache: 'no-store',
      headers: { ...headers, 'x-drover-key': key, [API_LEVEL_HEADER]: String(API_LEVEL) },
    }).catch(unanswered)
    if (answer.ok) return answer
    if (answer.status === 401 && key === (localStorage.getItem(KEY) ?? '')) onSignedOut()
    throw new Refusal(answer.status, (await answer.json().catch(() => ({}))) as Partial<Problem>)
  }
  return {
    call: async (name, ask, once) => {
      const body = 'body' in ask ? JSON.stringify(ask.body) : null
      const headers = {
        ...(body !== null && { 'content-type': 'application/json' }),
        ...(once !== undefined && { 'idempotency-key': once }),
      }
      const answer = await send(fillPath(CALLS[name].path, ask as Parts), {
        method: CALLS[name].method,
        headers,
        body,
        signal: AbortSignal.timeout(LIMIT_MS),
      })
      return (await answer.json().catch(unanswered)) as RouteAnswer<typeof name>
    },
    follow: (after, signal) =>
      send(fillPath(CALLS['live.follow'].path, { query: { after: String(after) } }), { signal }),
  }
}
