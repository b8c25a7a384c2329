import { request } from 'node:https'

/** How to connect to a server: its URL, the CA to trust, and the client's credentials. */
export type ServerAccess = {
  readonly url: string
  readonly ca?: string
  readonly basic?: string
  readonly certificate?: { readonly cert: string; readonly key: string }
}

export type ClientResponse = { readonly status: number; readonly body: string }

export type ClientRequest = {
  readonly method?: string
  readonly path: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string
}

const GO_CODES: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connect: connection refused',
  EHOSTUNREACH: 'connect: no route to host',
  ENETUNREACH: 'connect: network is unreachable',
  ETIMEDOUT: 'i/o timeout',
}

/** Formats a transport error as Go's HTTP client would. */
export function formatGoTransportError(url: string, options: ClientRequest, error: unknown): string {
  const code = error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : ''
  const verb = `${(options.method ?? 'GET').slice(0, 1)}${(options.method ?? 'GET').slice(1).toLowerCase()}`
  const address = `${new URL(url).hostname}:${new URL(url).port || '443'}`
  const known = GO_CODES[code]
  const cause =
    code === 'ECONNRESET'
      ? 'EOF'
      : known === undefined
        ? String(error instanceof Error ? error.message : error)
        : `dial tcp ${address}: ${known}`
  return `${verb} "${url}${options.path}": ${cause}`
}

/** Sends one request on a new connection. Rejects with a Go-style error message. */
export function sendRequest(access: ServerAccess, options: ClientRequest): Promise<ClientResponse> {
  const { promise, resolve, reject } = Promise.withResolvers<ClientResponse>()
  const fail = (error: unknown): void => reject(new Error(formatGoTransportError(access.url, options, error)))
  const headers = {
    connection: 'close',
    ...(options.body === undefined ? {} : { 'content-type': 'application/json' }),
    ...options.headers,
  }
  const call = request(
    new URL(options.path, access.url),
    {
      method: options.method ?? 'GET',
      headers,
      agent: false,
      timeout: 10_000,
      ...(access.basic === undefined ? {} : { auth: access.basic }),
      ...(access.ca === undefined
        ? { rejectUnauthorized: false }
        : { ca: access.ca, checkServerIdentity: () => undefined }),
      ...access.certificate,
    },
    (response) => {
      const chunks: Buffer[] = []
      response.on('data', (chunk: Buffer) => chunks.push(chunk))
      response.on('end', () =>
        resolve({ status: response.statusCode ?? 0, body: Buffer.concat(chunks).toString() }),
      )
      response.on('error', fail)
    },
  )
  call.on('timeout', () =>
    call.destroy(new Error('context deadline exceeded (Client.Timeout exceeded while awaiting headers)')),
  )
  call.on('error', fail)
  call.end(options.body)
  return promise
}

/** Returns the `message` of a Kubernetes `Status` response, or else the body. */
export function statusMessageOf(response: ClientResponse): string {
  return /"message":\s*"((?:[^"\\]|\\.)*)"/.exec(response.body)?.[1] ?? response.body.trim()
}
