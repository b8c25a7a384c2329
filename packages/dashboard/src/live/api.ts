import type { Problem } from '@drover/protocol'
import {
  API_LEVEL,
  API_LEVEL_HEADER,
  fillPath,
  type JsonRoute,
  type WebSessionRoute,
  type UrlParts,
  type Route,
  type RouteResponse,
  type RouteInput,
} from '@drover/protocol/routes'

/**
 * The routes that the page needs, injected by the bundler: the name, method, path and right of each, in a
 * line.
 */
declare const PAGE_CALLS: string
export const API_ROUTES = Object.fromEntries(
  PAGE_CALLS.split('\n').map((line) => {
    const [name = '', method, path, right] = line.split(' ')
    return [name, { method, path, right }]
  }),
) as Readonly<Record<WebSessionRoute | 'session.begin', Pick<Route, 'method' | 'path' | 'right'>>>

/** The JSON routes that the page can call. */
export type CallableRoute = (WebSessionRoute | 'session.begin') & JsonRoute

/** A failed API request. Status 0 means that no response arrived, so the request may still have been executed. */
export class RequestError extends Error {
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
export const SESSION_STORAGE_KEY = 'drover-key'

/** A client for the coordinator's API, authenticated with the session key. */
export type Api = {
  /**
   * Throws a {@link RequestError} on failure. Repeating a request with the same idempotency key executes it
   * only once.
   */
  readonly call: <K extends CallableRoute>(
    name: K,
    request: RouteInput<K>,
    idempotencyKey?: string,
  ) => Promise<RouteResponse<K>>
  readonly download: (request: RouteInput<'volume.download'>) => Promise<Blob>
  readonly follow: (after: number, signal: AbortSignal) => Promise<Response>
}

const REQUEST_TIMEOUT_MS = 60_000

const throwNoResponse = (): never => {
  throw new RequestError(0, {})
}

/**
 * Creates the page's API client. When a request is rejected because there is no valid session, it calls
 * `onSignedOut` before throwing.
 */
export const createApi = (onSignedOut: () => void): Api => {
  const send = async (
    url: string,
    { headers, ...init }: Omit<RequestInit, 'headers'> & { headers?: object },
  ): Promise<Response> => {
    const key = localStorage.getItem(SESSION_STORAGE_KEY) ?? ''
    const response = await fetch(url, {
      ...init,
      cache: 'no-store',
      headers: { ...headers, 'x-drover-key': key, [API_LEVEL_HEADER]: String(API_LEVEL) },
    }).catch(throwNoResponse)
    if (response.ok) return response
    if (response.status === 401 && key === (localStorage.getItem(SESSION_STORAGE_KEY) ?? '')) onSignedOut()
    throw new RequestError(response.status, (await response.json().catch(() => ({}))) as Partial<Problem>)
  }
  return {
    call: async (name, request, idempotencyKey) => {
      const body = 'body' in request ? JSON.stringify(request.body) : null
      const headers = {
        ...(body !== null && { 'content-type': 'application/json' }),
        ...(idempotencyKey !== undefined && { 'idempotency-key': idempotencyKey }),
      }
      const response = await send(fillPath(API_ROUTES[name].path, request as UrlParts), {
        method: API_ROUTES[name].method,
        headers,
        body,
        signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
      })
      return (await response.json().catch(throwNoResponse)) as RouteResponse<typeof name>
    },
    download: async (request) =>
      (await send(fillPath(API_ROUTES['volume.download'].path, request as UrlParts), {}))
        .blob()
        .catch(throwNoResponse),
    follow: (after, signal) =>
      send(fillPath(API_ROUTES['live.follow'].path, { query: { after: String(after) } }), { signal }),
  }
}
