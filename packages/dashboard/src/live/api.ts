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

/** The subset of the route table that the page needs, injected by the bundler. */
declare const PAGE_CALLS: Readonly<
  Record<PageRoute | 'session.begin', Pick<Route, 'method' | 'path' | 'right'>>
>
export const CALLS = PAGE_CALLS

/** The JSON routes that the page can call. */
export type Called = (PageRoute | 'session.begin') & JsonRoute

/**
 * A failed API request. Status 0 means that no response arrived, so the request may still have been executed.
 */
export class Refusal extends Error {
  readonly status: number
  readonly problem: Partial<Problem>
  /** `problem` holds whatever error details the coordinator sent. */
  constructor(status: number, problem: Partial<Problem>) {
    super(problem.message ?? "the coordinator didn't answer")
    this.status = status
    this.problem = problem
  }
}

/** The localStorage key under which all tabs share the session key. */
export const KEY = 'drover-key'

/** A client for the coordinator's API, authenticated with the session key. */
export type Api = {
  /**
   * Throws a {@link RequestError} on failure. Repeating a request with the same idempotency key executes it
   * only once.
   */
  readonly call: <K extends Called>(name: K, ask: RouteAsk<K>, once?: string) => Promise<RouteAnswer<K>>
  readonly follow: (after: number, signal: AbortSignal) => Promise<Response>
}

const LIMIT_MS = 60_000

const unanswered = (): never => {
  throw new Refusal(0, {})
}

/** `onSignedOut` is called before a request fails because there is no valid session. */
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
