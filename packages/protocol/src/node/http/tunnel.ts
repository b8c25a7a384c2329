import type { Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import {
  type ProxyTarget,
  type ProxySettings,
  proxyFor,
  type ProxyServer,
  formatProxyUrl,
} from '../../net/proxy.ts'
import { errorMessageOf } from '../../errors/error-message.ts'
import { connectTcp } from './connect-tcp.ts'
import { explainUnknownCa, trustSystemCas } from './system-cas.ts'

/** The proxy and destination of a tunnel. Only the proxy resolves the destination's name. */
export type TunnelOptions = {
  readonly proxy: ProxyServer
  readonly url: ProxyTarget
  readonly signal: AbortSignal
}

const MAX_RESPONSE_HEADER_BYTES = 16_384

/** Returns the Proxy-Authorization header value, or null if the proxy has no credentials. */
export const proxyAuthorization = ({ login }: ProxyServer): string | null =>
  login === null ? null : `Basic ${Buffer.from(login).toString('base64')}`

const proxyError = (proxy: ProxyServer, fault: string, cause?: unknown): Error =>
  new Error(`the proxy ${formatProxyUrl(proxy)} ${fault}`, { cause })

const TOO_SLOW = "didn't connect in time"

export const connectToProxy = async (proxy: ProxyServer, signal: AbortSignal): Promise<Socket> => {
  const { host, port } = proxy
  const socket = await connectTcp({ host, port, signal }).catch((error: unknown) => {
    throw proxyError(proxy, signal.aborted ? TOO_SLOW : `can't be reached: ${errorMessageOf(error)}`, error)
  })
  if (!proxy.secure) return socket
  trustSystemCas()
  return connectTls({ socket, host, servername: host })
}

/**
 * Opens a CONNECT tunnel through a proxy (RFC 9110, 9.3.6), and rejects with the proxy's response or the
 * connection error. HTTP is written by hand, because `node:http` would stay in the resident agent's memory.
 */
export const openTunnel = async ({ proxy, url, signal }: TunnelOptions): Promise<Socket> => {
  const socket = await connectToProxy(proxy, signal)
  return new Promise((resolve, reject) => {
    const to = `${url.hostname}:${url.port === '' ? '443' : url.port}`
    let received = Buffer.alloc(0)
    const finish = (fault: string | null): void => {
      signal.removeEventListener('abort', abort)
      socket.off('data', onData).off('close', closed).off('error', failed).pause()
      if (fault === null) return resolve(socket)
      socket.on('error', () => undefined).destroy()
      reject(proxyError(proxy, fault))
    }
    const abort = (): void => finish(TOO_SLOW)
    const closed = (): void => finish(`hung up on the way to ${to}`)
    const failed = (error: Error): void => finish(`can't be reached: ${explainUnknownCa(error).message}`)
    const onData = (bytes: Buffer): void => {
      received = Buffer.concat([received, bytes])
      const end = received.indexOf('\r\n\r\n')
      if (end < 0)
        return received.length > MAX_RESPONSE_HEADER_BYTES ? finish("doesn't speak HTTP") : undefined
      const fault = faultOf(received.toString('latin1', 0, end), to)
      finish(fault)
      // Push the extra bytes back only after the data listener is removed, or they would be delivered here
      // again.
      if (fault === null && received.length > end + 4) socket.unshift(received.subarray(end + 4))
    }
    socket.on('data', onData).once('close', closed).once('error', failed)
    signal.addEventListener('abort', abort, { once: true })
    if (signal.aborted) return abort()
    const login = proxyAuthorization(proxy)
    const lines = [`CONNECT ${to} HTTP/1.1`, `Host: ${to}`, 'User-Agent: drover']
    if (login !== null) lines.push(`Proxy-Authorization: ${login}`)
    socket.write(`${lines.join('\r\n')}\r\n\r\n`)
  })
}

const faultOf = (head: string, to: string): string | null => {
  const status = /^HTTP\/1\.[01] (\d{3})/.exec(head)?.[1]
  if (status === undefined) return "doesn't speak HTTP"
  if (status.startsWith('2')) return null
  if (status === '407') return 'asks for a user name and a password that are right (407)'
  return `refuses to connect to ${to} (${status})`
}

/**
 * Opens a tunnel if a proxy applies to the destination, otherwise returns null. Errors from `proxyFor` and
 * `openTunnel` propagate.
 */
export const tunnelIfProxied = async (
  url: ProxyTarget,
  proxies: ProxySettings,
  signal: AbortSignal,
): Promise<Socket | null> => {
  const proxy = proxyFor(url, proxies)
  return proxy === null ? null : openTunnel({ proxy, url, signal })
}
