import { readFile } from 'node:fs/promises'
import { request as httpRequest, type IncomingMessage } from 'node:http'
import { Agent, request as httpsRequest, type RequestOptions } from 'node:https'
import { createSecureContext, type SecureContext } from 'node:tls'
import { isDeepStrictEqual } from 'node:util'
import type { LoopbackClient, LoopbackResponse, LoopbackRequest } from '../loopback.ts'

const DEFAULT_MAX_BODY_BYTES = 65_536

/**
 * Returns the ::1 URL to try after 127.0.0.1 refused a connection, or null otherwise. In an IPv6 cluster, the
 * kubelet and etcd listen only on ::1.
 */
export const ipv6FallbackUrl = (url: URL, { code }: NodeJS.ErrnoException): URL | null =>
  code === 'ECONNREFUSED' && url.hostname === '127.0.0.1'
    ? new URL(url.href.replace('127.0.0.1', '[::1]'))
    : null

type PreparedRequest = {
  readonly url: URL
  readonly options: RequestOptions
  readonly request: LoopbackRequest
  readonly endsAt: number
}

/**
 * The server may have just closed a kept-alive connection, so a request that fails on one is retried on a new
 * connection.
 */
const send = (prepared: PreparedRequest): Promise<LoopbackResponse | null> =>
  new Promise((resolve) => {
    const { url, options, request, endsAt } = prepared
    const onResponse = (response: IncomingMessage): void => resolve(readBody(response, request.maxBytes))
    const sent = (url.protocol === 'https:' ? httpsRequest : httpRequest)(url, options, onResponse)
    let isLate = false
    // `AbortSignal.timeout` would wake the process once more for each request, long after its response.
    const timer = setTimeout(
      () => {
        isLate = true
        sent.destroy()
      },
      Math.max(0, endsAt - performance.now()),
    )
    sent.on('close', () => clearTimeout(timer))
    sent.on('error', (error: NodeJS.ErrnoException) => {
      const other = ipv6FallbackUrl(url, error)
      if (other !== null) return resolve(send({ ...prepared, url: other }))
      resolve(
        sent.reusedSocket && !isLate ? send({ ...prepared, options: { ...options, agent: false } }) : null,
      )
    })
    sent.end(request.body)
  })

/** Restricts an HTTP client to this host: it throws RangeError for other addresses. */
export const createLoopbackClient =
  (client = createHttpClient(10_000)): LoopbackClient =>
  async (request) => {
    const { hostname } = new URL(request.url)
    if (!['127.0.0.1', '[::1]'].includes(hostname)) throw new RangeError(`${hostname} isn't this host`)
    return client(request)
  }

const headersOf = ({ accept, method }: LoopbackRequest): Record<string, string> => ({
  ...(accept === undefined ? {} : { accept }),
  ...(method === 'PATCH' ? { 'content-type': 'application/merge-patch+json' } : {}),
})

/** The connections that use one set of certificates. */
type Pool = {
  readonly files: Record<string, Buffer>
  readonly options: { readonly agent: Agent; readonly secureContext: SecureContext }
  readonly readAt: number
}

/** As many as a round of health checks uses at once. */
const MAX_IDLE_CONNECTIONS = 8

/**
 * Creates an HTTP client for any address. It reuses TLS connections, because handshakes are costly for both
 * sides, and closes one after `idleMs` without a request. It reads the certificates again after `rereadMs`.
 */
export const createHttpClient = (idleMs: number, rereadMs = 0): LoopbackClient => {
  const pools = new Map<string, Pool>()
  const createPoolOptions = (files: Pool['files']): Pool['options'] => ({
    agent: new Agent({ keepAlive: true, maxFreeSockets: MAX_IDLE_CONNECTIONS, timeout: idleMs }),
    secureContext: createSecureContext(files),
  })
  const tlsOptionsFor = async (request: LoopbackRequest): Promise<Pool['options'] | null> => {
    const paths = [request.ca, request.cert, request.key].join('\0')
    const recent = pools.get(paths)
    if (recent !== undefined && performance.now() - recent.readAt < rereadMs) return recent.options
    const files = await readCertificates(request)
    if (files === null) return null
    const known = pools.get(paths)
    const options = known && isDeepStrictEqual(known.files, files) ? known.options : createPoolOptions(files)
    pools.set(paths, { files, options, readAt: performance.now() })
    return options
  }
  return async (request) => {
    const url = new URL(request.url)
    const connection = url.protocol === 'https:' ? await tlsOptionsFor(request) : { agent: false }
    if (connection === null) return null
    const method = request.method ?? (request.body === undefined ? 'GET' : 'POST')
    const options = { ...connection, method, auth: request.basic, headers: headersOf(request) }
    return send({ url, options, request, endsAt: performance.now() + request.timeoutMs })
  }
}

/** Reads the certificate and key files that a request names. Returns null if any is unreadable. */
export const readCertificates = async (
  request: Pick<LoopbackRequest, 'ca' | 'cert' | 'key'>,
): Promise<Record<string, Buffer> | null> => {
  const named = Object.entries({ ca: request.ca, cert: request.cert, key: request.key })
  try {
    const read = await Promise.all(
      named.flatMap(([name, path]) =>
        path === undefined ? [] : [readFile(path).then((bytes) => [name, bytes] as const)],
      ),
    )
    return Object.fromEntries(read)
  } catch {
    return null
  }
}

/** Reads a response, up to `max` bytes. Returns null if it is cut off before that. */
export const readBody = (
  response: IncomingMessage,
  max = DEFAULT_MAX_BODY_BYTES,
): Promise<LoopbackResponse | null> =>
  new Promise((resolve) => {
    const chunks: Buffer[] = []
    let length = 0
    const end = (): void =>
      resolve(
        response.complete || length > max
          ? {
              status: response.statusCode ?? 0,
              body: Buffer.concat(chunks).toString('utf8').slice(0, max),
              ...(length > max && { isCutOff: true }),
            }
          : null,
      )
    response.on('data', (chunk: Buffer) => {
      chunks.push(chunk)
      length += chunk.length
      if (length > max) response.destroy()
    })
    response.on('close', end)
    response.on('error', end)
  })
