import { type ClientRequest, type IncomingMessage, request as httpRequest } from 'node:http'
import type { Socket } from 'node:net'
import { urlToHttpOptions } from 'node:url'
import { PORTAL_HINT } from '../../net/http-responses.ts'
import { proxyFor, type ProxySettings } from '../../net/proxy.ts'
import { connectTcp, endpointOf } from './connect-tcp.ts'
import { connectTls } from './connect-tls.ts'
import { explainUnknownCa, trustSystemCas } from './system-cas.ts'
import { connectToProxy, proxyAuthorization, signalOf } from './tunnel.ts'

/** `timeoutMs` is an inactivity timeout, and `signal` aborts the entire request. */
export type HttpRequestOptions = {
  readonly proxies: ProxySettings
  readonly headers: Readonly<Record<string, string>>
  readonly timeoutMs: number
  readonly signal: AbortSignal
  /** By default POST if there is a body, and otherwise GET. */
  readonly method?: string
  /** Each chunk is sent before the next is requested, so the source may reuse its buffer. */
  readonly body?: string | Chunks
  /** The certificates to trust instead of the default ones, in PEM format. */
  readonly ca?: string
  /** An open connection to send the request on, whose peer the caller has verified. */
  readonly socket?: Socket
}

type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>

const sendChunks = async (request: ClientRequest, chunks: Chunks): Promise<void> => {
  const closed = new Promise((resolve) => request.once('close', resolve))
  for await (const chunk of chunks) {
    await Promise.race([new Promise((resolve) => request.write(chunk, resolve)), closed])
    if (request.destroyed) return
  }
  request.end()
}

const explainCertificateError = (error: NodeJS.ErrnoException): Error => {
  const { code } = error
  if (code !== 'ERR_TLS_CERT_ALTNAME_INVALID') return explainUnknownCa(error)
  return Object.assign(new Error(`its certificate is for another name; ${PORTAL_HINT}`, { cause: error }), {
    code,
  })
}

/**
 * Sends an HTTP(S) request, through a proxy if one applies, and verifies certificates against Node's and the
 * system's CAs. Redirects are not followed.
 */
export const sendHttpRequest = async (url: URL, options: HttpRequestOptions): Promise<IncomingMessage> => {
  const { timeoutMs, signal, body, method = body === undefined ? 'GET' : 'POST' } = options
  const { socket, path, headers } = await openTransport(url, options)
  const { auth } = urlToHttpOptions(url)
  return new Promise((resolve, reject) => {
    const createConnection = (): Socket => socket
    const sent = httpRequest(
      { createConnection, method, path, auth, headers: { host: url.host, ...headers }, signal },
      resolve,
    )
    sent.setTimeout(timeoutMs)
    let response: IncomingMessage | undefined
    sent.on('response', (received) => (response = received))
    // Destroy the response if there is one. If only the request were destroyed, the response's reader would
    // get the error "aborted" instead of this message.
    sent.on('timeout', () =>
      (response ?? sent).destroy(new Error(`no data for ${String(timeoutMs / 1000)} s`)),
    )
    sent.on('error', reject)
    if (typeof body === 'object') sendChunks(sent, body).catch((error: Error) => sent.destroy(error))
    else sent.end(body)
  })
}

/** An open connection, and the target and headers of the request to send on it. */
type Transport = Pick<HttpRequestOptions, 'headers'> & { readonly socket: Socket; readonly path: string }

const connectVerified = (
  url: URL,
  { proxies, signal, timeoutMs, ca }: HttpRequestOptions,
): Promise<Socket> => {
  if (ca === undefined) trustSystemCas()
  return connectTls(url, { proxies, signal, timeoutMs, ca }).catch((error: Error) => {
    throw ca === undefined ? explainCertificateError(error) : error
  })
}

const openTransport = async (url: URL, options: HttpRequestOptions): Promise<Transport> => {
  const { socket, proxies, headers, signal, timeoutMs } = options
  const direct = { path: url.pathname + url.search, headers }
  if (socket !== undefined) return { ...direct, socket }
  if (url.protocol === 'https:') return { ...direct, socket: await connectVerified(url, options) }
  const proxy = proxyFor(url, proxies)
  if (proxy === null)
    return { ...direct, socket: await connectTcp({ ...endpointOf(url), timeoutMs, signal }) }
  // A plain HTTP request is not tunnelled: the proxy receives the full URL and makes the request itself.
  const login = proxyAuthorization(proxy)
  return {
    socket: await connectToProxy(proxy, signalOf(options)),
    path: url.href,
    headers: { ...headers, ...(login === null ? {} : { 'proxy-authorization': login }) },
  }
}

const MAX_REDIRECTS = 5

/** Request options. A redirect is not followed if `endsAt` returns true for its URL. */
type RedirectOptions = HttpRequestOptions & { readonly endsAt?: (url: URL) => boolean }

/** Plain HTTP can be tampered with in transit, except on loopback. */
export const isInsecureUrl = (url: string): boolean =>
  url.startsWith('http:') && !['127.0.0.1', 'localhost', '[::1]'].includes(new URL(url).hostname)

const isDowngrade = (from: URL, to: URL): boolean =>
  from.protocol === 'https:' ? to.protocol !== 'https:' : isInsecureUrl(to.href) && !isInsecureUrl(from.href)

/**
 * Follows up to five redirects, choosing the proxy for each one. A redirect to a URL that matches `endsAt` is
 * returned instead of followed.
 */
export const followRedirects = async (
  from: URL,
  { endsAt = () => false, ...options }: RedirectOptions,
): Promise<IncomingMessage> => {
  let url = from
  for (let left = MAX_REDIRECTS; ; left -= 1) {
    const response = await sendHttpRequest(url, options)
    const { statusCode = 0, headers } = response
    if (statusCode < 300 || statusCode > 399 || headers.location === undefined || left === 0) return response
    const next = new URL(headers.location, url)
    if (endsAt(next)) return response
    response.destroy()
    if (isDowngrade(url, next)) throw new Error(`it redirects to ${next.host} without HTTPS; ${PORTAL_HINT}`)
    url = next
  }
}
