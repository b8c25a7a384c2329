import { createHash, type X509Certificate } from 'node:crypto'
import type { Socket } from 'node:net'
import { connect as connectTls, createSecureContext, type TLSSocket } from 'node:tls'
import type { ProxySettings } from '../../net/proxy.ts'
import { errorMessageOf } from '../../errors/error-message.ts'
import { connectTcp, endpointOf, serverNameOf } from './connect-tcp.ts'
import { tunnelIfProxied } from './tunnel.ts'
import { once } from '../../base/once.ts'

/**
 * A TLS connection whose certificate matches the pin, or the cause of the failure. No application data is
 * sent on a rejected connection.
 */
export type PinnedSocketResult =
  | { ok: true; socket: TLSSocket }
  | { ok: false; code: 'unreachable' | 'pin-mismatch' | 'timeout'; detail: string; isProxyError?: true }

export type PinnedSocketOptions = {
  url: URL
  pin: string
  timeoutMs: number
  signal: AbortSignal
  proxies: ProxySettings | null
}

const TIMED_OUT: PinnedSocketResult = { ok: false, code: 'timeout', detail: 'no TLS connection' }

/**
 * Connects with TLS 1.3 and compares the certificate's SPKI with the pin before any data is written. Host
 * names and CAs are not checked, because the pin is the identity, so Node's own verification is turned off.
 */
export const openPinnedSocket = async (target: PinnedSocketOptions): Promise<PinnedSocketResult> => {
  const { url, proxies, timeoutMs, signal } = target
  let tunnel: Socket | null
  try {
    tunnel =
      proxies &&
      (await tunnelIfProxied(url, proxies, AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)])))
  } catch (error) {
    return { ok: false, code: 'unreachable', detail: errorMessageOf(error), isProxyError: true }
  }
  try {
    return await verifyPin(target, tunnel ?? (await connectTcp({ ...endpointOf(url), timeoutMs, signal })))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ETIMEDOUT') return TIMED_OUT
    return { ok: false, code: 'unreachable', detail: signal.aborted ? 'cancelled' : errorMessageOf(error) }
  }
}

/** Belongs in every message about a wrong pin. */
export const TLS_PROXY_ADVICE =
  'If a proxy or load balancer ends TLS there, make it pass TCP through: see docs/guides/load-balancer.md'

/** The empty CA list stops Node from loading its bundled root certificates. */
const secureContext = once(() => createSecureContext({ minVersion: 'TLSv1.3', ca: [] }))

const verifyPin = (target: PinnedSocketOptions, connection: Socket): Promise<PinnedSocketResult> => {
  const { url, pin, timeoutMs, signal } = target
  const socket = connectTls({
    socket: connection,
    servername: serverNameOf(endpointOf(url).host),
    secureContext: secureContext(),
    rejectUnauthorized: false,
  })
  return new Promise<PinnedSocketResult>((resolve) => {
    const settle = (result: PinnedSocketResult): void => {
      clearTimeout(timer)
      signal.removeEventListener('abort', abort)
      socket.off('error', failed)
      socket.off('secureConnect', secured)
      socket.on('error', () => undefined)
      if (!result.ok) socket.destroy()
      resolve(result)
    }
    const failed = (error: Error): void =>
      settle({ ok: false, code: 'unreachable', detail: errorMessageOf(error) })
    const abort = (): void => settle({ ok: false, code: 'unreachable', detail: 'cancelled' })
    const secured = (): void => {
      const certificate = socket.getPeerX509Certificate()
      const seen = certificate && certificatePin(certificate)
      settle(
        seen === pin
          ? { ok: true, socket }
          : {
              ok: false,
              code: 'pin-mismatch',
              detail: `saw ${seen ?? 'no certificate'}. ${TLS_PROXY_ADVICE}`,
            },
      )
    }
    const timer = setTimeout(() => settle(TIMED_OUT), timeoutMs)
    socket.once('error', failed)
    socket.once('secureConnect', secured)
    signal.addEventListener('abort', abort, { once: true })
    if (signal.aborted) abort()
  })
}

/** Returns a certificate's pin in curl's format: `sha256//` and the base64 SHA-256 of its public key info. */
export const certificatePin = ({ publicKey }: X509Certificate): string => {
  const info = publicKey.export({ type: 'spki', format: 'der' })
  return `sha256//${createHash('sha256').update(info).digest('base64')}`
}
