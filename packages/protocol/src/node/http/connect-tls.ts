import { createSecureContext, type TLSSocket } from 'node:tls'
import { once } from '../../base/once.ts'
import type { ProxySettings } from '../../net/proxy.ts'
import { connectTcp, endpointOf } from './connect-tcp.ts'
import { startTls, type TlsOptions } from './start-tls.ts'
import { tunnelIfProxied } from './tunnel.ts'

type Options = TlsOptions & { readonly proxies: ProxySettings | null; readonly tcpTimeoutMs?: number }

/**
 * Opens a TLS connection to a URL's server, through a proxy if one applies. `timeoutMs` is for each of the
 * two stages, and a failure at the proxy is a ProxyError. Node's own proxy support only serves its HTTP
 * agents: it gives no socket on which to check a pin, and doesn't match CIDRs in NO_PROXY.
 */
export const connectTls = async (
  url: URL,
  { proxies, tcpTimeoutMs, ...options }: Options,
): Promise<TLSSocket> => {
  const { host, port } = endpointOf(url)
  const { signal, timeoutMs } = options
  const socket =
    (proxies && (await tunnelIfProxied(url, proxies, options))) ??
    (await connectTcp({ host, port, signal, timeoutMs: tcpTimeoutMs ?? timeoutMs }))
  return startTls(socket, host, options)
}

/** The empty CA list stops Node from loading its bundled root certificates. */
const contextWithoutCas = once(() => createSecureContext({ minVersion: 'TLSv1.3', ca: [] }))

/** Connects to a coordinator with TLS 1.3, and accepts any certificate. */
export const connectUnverified = (url: URL, options: Options): Promise<TLSSocket> =>
  connectTls(url, { ...options, secureContext: contextWithoutCas(), rejectUnauthorized: false })
