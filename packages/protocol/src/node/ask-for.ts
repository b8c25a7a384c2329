import { request as httpRequest, type IncomingMessage, type RequestOptions } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { isIP } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { type Proxies, proxyFor } from '../net/proxy.ts'
import { proxyLogin, tunnelTo } from './tunnel.ts'

/** How something is asked for: `timeoutMs` is the longest silence, `signal` ends all of it. */
export type Asking = {
  readonly proxies: Proxies
  readonly headers: Readonly<Record<string, string>>
  readonly timeoutMs: number
  readonly signal: AbortSignal
  /** Makes it a POST. */
  readonly body?: string
}

/**
 * Asks for what is at a URL, through the proxy on the way if there is one, and resolves with the answer as it
 * comes, redirects too. Certificates are checked as usual.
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

/** A plain request is the proxy's own to make: it gets the whole URL. */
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
