import { request as httpRequest, type IncomingMessage, type RequestOptions } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { isIP } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { type ProxySettings, proxyFor } from '../net/proxy.ts'
import { proxyAuthorization, tunnelIfProxied } from './tunnel.ts'

/** `timeoutMs` is an inactivity timeout, and `signal` aborts the entire request. */
export type HttpRequestOptions = {
  readonly proxies: ProxySettings
  readonly headers: Readonly<Record<string, string>>
  readonly timeoutMs: number
  readonly signal: AbortSignal
  /** If set, the request is a POST. */
  readonly body?: string
}

/**
 * Sends an HTTP(S) request, through a proxy if one applies, and verifies certificates normally. Redirects are
 * not followed.
 */
export const sendHttpRequest = async (url: URL, options: HttpRequestOptions): Promise<IncomingMessage> => {
  const { timeoutMs, signal, body } = options
  const method = body === undefined ? 'GET' : 'POST'
  const { way, headers } =
    url.protocol === 'https:' ? await httpsTransport(url, options) : httpTransport(url, options)
  return new Promise((resolve, reject) => {
    const begin = (way.protocol ?? url.protocol) === 'https:' ? httpsRequest : httpRequest
    const sent = begin(url, { ...way, method, headers, timeout: timeoutMs, signal }, resolve)
    sent.on('timeout', () => sent.destroy(new Error(`no data for ${String(timeoutMs / 1000)} s`)))
    sent.on('error', reject)
    sent.end(body)
  })
}

type Transport = {
  readonly way: RequestOptions
  readonly headers: HttpRequestOptions['headers']
}

const httpsTransport = async (
  url: URL,
  { proxies, headers, signal }: HttpRequestOptions,
): Promise<Transport> => {
  const socket = await tunnelIfProxied(url, proxies, signal)
  if (socket === null) return { way: { agent: false }, headers }
  const host = url.hostname.replace(/^\[|\]$/g, '')
  const secured = connectTls({ socket, host, ...(isIP(host) === 0 ? { servername: host } : {}) })
  return { way: { createConnection: () => secured }, headers }
}

/** A plain HTTP request is not tunnelled: the proxy receives the full URL and makes the request itself. */
const httpTransport = (url: URL, { proxies, headers }: HttpRequestOptions): Transport => {
  const proxy = proxyFor(url, proxies)
  if (proxy === null) return { way: { agent: false }, headers }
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
