/** A request as route handlers see it, with the peer's address but no socket. */
export type RouteRequest = {
  readonly method: string
  readonly path: string
  readonly query: URLSearchParams
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>
  readonly body: string
  readonly remote: string
}

export type RouteResponse = { readonly status: number; readonly type: string; readonly body: string }

export const textReply = (status: number, body: string): RouteResponse => ({
  status,
  type: 'text/plain',
  body,
})

export const jsonReply = (status: number, value: unknown): RouteResponse => ({
  status,
  type: 'application/json',
  body: `${JSON.stringify(value)}\n`,
})

const REASONS: Readonly<Record<number, string>> = {
  400: 'BadRequest',
  401: 'Unauthorized',
  403: 'Forbidden',
  404: 'NotFound',
  405: 'MethodNotAllowed',
  409: 'AlreadyExists',
  500: 'InternalError',
  503: 'ServiceUnavailable',
}

/** Builds a Kubernetes failure `Status`, indented by two spaces like the responses of k3s. */
export function statusFailure(
  code: number,
  message: string,
  details?: Readonly<Record<string, string>>,
): RouteResponse {
  const more = details === undefined ? {} : { details }
  const status = {
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    status: 'Failure',
    message,
    reason: REASONS[code] ?? 'Unknown',
    ...more,
    code,
  }
  return { status: code, type: 'application/json', body: JSON.stringify(status, null, 2) }
}

/** Builds a failure `Status` without `apiVersion`, like the k3s supervisor routes. */
export function supervisorFailure(code: number, message: string): RouteResponse {
  const status = {
    kind: 'Status',
    metadata: {},
    status: 'Failure',
    message,
    reason: REASONS[code] ?? 'Unknown',
    code,
  }
  return { status: code, type: 'application/json', body: JSON.stringify(status, null, 2) }
}
