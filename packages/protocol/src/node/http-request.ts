import {
  type ClientRequest,
  type IncomingMessage,
  request as httpRequest,
  type RequestOptions,
} from 'node:http'
import { request as httpsRequest } from 'node:https'
import { isIP } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { proxyFor, type ProxySettings } from '../net/proxy.ts'
import { explainUnknownCa, trustSystemCas } from './system-cas.ts'
import { proxyAuthorization, tunnelIfProxied } from './tunnel.ts'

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

/**
 * Sends an HTTP(S) request, through a proxy if one applies, and verifies certificates against Node's and the
 * system's CAs. Redirects are not followed.
 */
export const sendHttpRequest = async (url: URL, options: HttpRequestOptions): Promise<IncomingMessage> => {
  const { timeoutMs, signal, body, ca, method = body === undefined ? 'GET' : 'POST' } = options
  const { way, headers } =
    url.protocol === 'https:' ? await httpsTransport(url, options) : httpTransport(url, options)
  return new Promise((resolve, reject) => {
    const begin = (way.protocol ?? url.protocol) === 'https:' ? httpsRequest : httpRequest
    const sent = begin(url, { ...way, method, headers, ca, timeout: timeoutMs, signal }, resolve)
    sent.setTimeout(timeoutMs) // The option doesn't reach the socket of a tunnel.
    sent.on('timeout', () => sent.destroy(new Error(`no data for ${String(timeoutMs / 1000)} s`)))
    sent.on('error', (error) => reject(ca === undefined ? explainUnknownCa(error) : error))
    if (typeof body === 'object') sendChunks(sent, body).catch((error: Error) => sent.destroy(error))
    else sent.end(body)
  })
}

type Transport = {
  readonly way: RequestOptions
  readonly headers: HttpRequestOptions['headers']
}

const httpsTransport = async (
  url: URL,
  { proxies, headers, signal, timeoutMs, ca }: HttpRequestOptions,
): Promise<Transport> => {
  if (ca === undefined) trustSystemCas()
  const socket = await tunnelIfProxied(
    url,
    proxies,
    AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]),
  )
  if (socket === null) return { way: { agent: false }, headers }
  const host = url.hostname.replace(/^\[|\]$/g, '')
  const secured = connectTls({ socket, host, ca, ...(isIP(host) === 0 ? { servername: host } : {}) })
  return { way: { createConnection: () => secured }, headers }
}

/** A plain HTTP request is not tunnelled: the proxy receives the full URL and makes the request itself. */
const httpTransport = (url: URL, { proxies, headers }: HttpRequestOptions): Transport => {
  const proxy = proxyFor(url, proxies)
  if (proxy === null) return { way: { agent: false }, headers }
  if (proxy.secure) trustSystemCas()
  const login = proxyAuthorization(proxy)
  return {
    way: {
      agent: false,
      protocol: proxy.secure ? 'https:' : 'http:',
      host: proxy.host,
      hostname: proxy.host,
      port: proxy.port,
      path: url.href,
    },
    headers: {
      ...headers,
      host: url.host,
      ...(login === null ? {} : { 'proxy-authorization': login }),
    },
  }
}

const MAX_REDIRECTS = 5

/** Request options. A redirect is not followed if `endsAt` returns true for its URL. */
type RedirectOptions = HttpRequestOptions & { readonly endsAt?: (url: URL) => boolean }

/** Plain HTTP can be tampered with in transit, except on loopback. */
export const isInsecureUrl = (url: string): boolean =>
  url.startsWith('http:') && !['127.0.0.1', 'localhost', '[::1]'].includes(new URL(url).hostname)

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
    url = new URL(headers.location, url)
    if (endsAt(url)) return response
    response.destroy()
    if (isInsecureUrl(url.href)) throw new Error(`it redirects to ${url.host} without HTTPS`)
  }
}
