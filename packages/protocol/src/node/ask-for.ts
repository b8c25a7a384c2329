import { request as httpRequest, type IncomingMessage, type RequestOptions } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { isIP } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { type Proxies, proxyFor } from '../net/proxy.ts'
import { proxyLogin, tunnelTo } from './tunnel.ts'

/** `timeoutMs` is an inactivity timeout, and `signal` aborts the entire request. */
export type Asking = {
  readonly proxies: Proxies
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
export const askFor = async (url: URL, asking: Asking): Promise<IncomingMessage> => {
  const { timeoutMs, signal, body } = asking
  const method = body === undefined ? 'GET' : 'POST'
  const { way, headers } = url.protocol === 'https:' ? await secureWay(url, asking) : plainWay(url, asking)
  return new Promise((resolve, reject) => {
    const begin = (way.protocol ?? url.protocol) === 'https:' ? httpsRequest : httpRequest
    const sent = begin(url, { ...way, method, headers, timeout: timeoutMs, signal }, resolve)
    sent.on('timeout', () => sent.destroy(new Error(`no data for ${String(timeoutMs / 1000)} s`)))
    sent.on('error', reject)
    sent.end(body)
  })
}

type Way = {
  readonly way: RequestOptions
  readonly headers: Asking['headers']
}

const secureWay = async (url: URL, { proxies, headers, signal }: Asking): Promise<Way> => {
  const socket = await tunnelTo(url, proxies, signal)
  if (socket === null) return { way: { agent: false }, headers }
  const host = url.hostname.replace(/^\[|\]$/g, '')
  const secured = connectTls({ socket, host, ...(isIP(host) === 0 ? { servername: host } : {}) })
  return { way: { createConnection: () => secured }, headers }
}

/** A plain HTTP request is not tunnelled: the proxy receives the full URL and makes the request itself. */
const plainWay = (url: URL, { proxies, headers }: Asking): Way => {
  const proxy = proxyFor(url, proxies)
  if (proxy === null) return { way: { agent: false }, headers }
  const login = proxyLogin(proxy)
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
