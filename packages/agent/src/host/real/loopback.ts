import { readFile } from 'node:fs/promises'
import { request as httpRequest, type IncomingMessage } from 'node:http'
import { Agent, request as httpsRequest, type RequestOptions } from 'node:https'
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
}

/**
 * The server may have just closed a kept-alive connection, so a request that fails on one is retried on a new
 * connection.
 */
const send = ({ url, options, request }: PreparedRequest): Promise<LoopbackResponse | null> =>
  new Promise((resolve) => {
    const onResponse = (response: IncomingMessage): void => resolve(readBody(response, request.maxBytes))
    const sent =
      url.protocol === 'https:'
        ? httpsRequest(url, options, onResponse)
        : httpRequest(url, options, onResponse)
    sent.on('error', (error: NodeJS.ErrnoException) => {
      const other = ipv6FallbackUrl(url, error)
      if (other !== null) return resolve(send({ url: other, options, request }))
      resolve(
        sent.reusedSocket && options.signal?.aborted !== true
          ? send({ url, options: { ...options, agent: false }, request })
          : null,
      )
    })
    sent.end(request.body)
  })

/**
 * Creates an HTTP client for this host only, which throws RangeError for other addresses. It reuses TLS
 * connections, because etcd is queried several times a second and handshakes are costly for both sides.
 */
export const createLoopbackClient = (): LoopbackClient => {
  const client = createHttpClient(10_000)
  return async (request) => {
    const { hostname } = new URL(request.url)
    if (!['127.0.0.1', '[::1]'].includes(hostname)) throw new RangeError(`${hostname} isn't this host`)
    return client(request)
  }
}

const headersOf = ({ accept, method }: LoopbackRequest): Record<string, string> => ({
  ...(accept === undefined ? {} : { accept }),
  ...(method === 'PATCH' ? { 'content-type': 'application/merge-patch+json' } : {}),
})

/** Creates an HTTP client for any address, which closes a TLS connection after `idleMs` without a request. */
export const createHttpClient = (idleMs: number): LoopbackClient => {
  let keepAliveAgent: Agent | null = null
  return async (request) => {
    const url = new URL(request.url)
    const files = await readCertificates(request)
    if (files === null) return null
    if (url.protocol === 'https:')
      keepAliveAgent ??= new Agent({ keepAlive: true, maxFreeSockets: 3, timeout: idleMs })
    const method = request.method ?? (request.body === undefined ? 'GET' : 'POST')
    const agent = url.protocol === 'https:' && keepAliveAgent !== null ? keepAliveAgent : false
    return send({
      url,
      options: {
        method,
        signal: AbortSignal.timeout(request.timeoutMs),
        agent,
        auth: request.basic,
        ...files,
        headers: headersOf(request),
      },
      request,
    })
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
          ? { status: response.statusCode ?? 0, body: Buffer.concat(chunks).toString('utf8').slice(0, max) }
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
