import type { Socket } from 'node:net'
import {
  type ProxyTarget,
  type ProxySettings,
  ProxyError,
  proxyFor,
  type ProxyServer,
  formatProxyUrl,
} from '../../net/proxy.ts'
import { errorMessageOf } from '../../errors/error-message.ts'
import { type ConnectLimits, connectTcp } from './connect-tcp.ts'
import { startTls } from './start-tls.ts'
import { explainUnknownCa, trustSystemCas } from './system-cas.ts'

const MAX_RESPONSE_HEADER_BYTES = 16_384

/** Returns the Proxy-Authorization header value, or null if the proxy has no credentials. */
export const proxyAuthorization = ({ login }: ProxyServer): string | null =>
  login === null ? null : `Basic ${Buffer.from(login).toString('base64')}`

const proxyError = (proxy: ProxyServer, fault: string, cause?: unknown): Error =>
  new ProxyError(`the proxy ${formatProxyUrl(proxy)} ${fault}`, { cause })

const TOO_SLOW = "didn't connect in time"

const unreachable = (error: Error): string => `can't be reached: ${errorMessageOf(explainUnknownCa(error))}`

/** Returns a signal that aborts at either limit. */
export const signalOf = ({ signal, timeoutMs }: ConnectLimits): AbortSignal =>
  AbortSignal.any([signal ?? [], timeoutMs === undefined ? [] : AbortSignal.timeout(timeoutMs)].flat())

export const connectToProxy = async (proxy: ProxyServer, signal: AbortSignal): Promise<Socket> => {
  const { host, port } = proxy
  try {
    const socket = await connectTcp({ host, port, signal })
    if (!proxy.secure) return socket
    trustSystemCas()
    return await startTls(socket, host, { signal })
  } catch (error) {
    throw proxyError(proxy, signal.aborted ? TOO_SLOW : unreachable(error as Error), error)
  }
}

/**
 * Opens a CONNECT tunnel through a proxy (RFC 9110, 9.3.6), and rejects with the proxy's response or the
 * connection error. Only the proxy resolves the destination's name. HTTP is written by hand, because
 * `node:http` would add 1.2 MB to the resident agent's memory.
 */
const openTunnel = async (proxy: ProxyServer, url: ProxyTarget, signal: AbortSignal): Promise<Socket> => {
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
    const failed = (error: Error): void => finish(unreachable(error))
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

/** Opens a tunnel if a proxy applies to the destination, otherwise returns null. Throws only ProxyError. */
export const tunnelIfProxied = async (
  url: ProxyTarget,
  proxies: ProxySettings,
  limits: ConnectLimits,
): Promise<Socket | null> => {
  const proxy = proxyFor(url, proxies)
  return proxy === null ? null : openTunnel(proxy, url, signalOf(limits))
}
