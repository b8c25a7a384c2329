import { createHash, type X509Certificate } from 'node:crypto'
import type { TLSSocket } from 'node:tls'
import { ProxyError, type ProxySettings } from '../../net/proxy.ts'
import { errorMessageOf } from '../../errors/error-message.ts'
import { connectUnverified } from './connect-tls.ts'

/**
 * A TLS connection whose certificate matches the pin, or the cause of the failure. No application data is
 * sent on a rejected connection.
 */
type PinnedSocketResult =
  | { ok: true; socket: TLSSocket }
  | { ok: false; code: 'unreachable' | 'pin-mismatch' | 'timeout'; detail: string; isProxyError?: true }

type PinnedSocketOptions = {
  url: URL
  pin: string
  timeoutMs: number
  signal: AbortSignal
  proxies: ProxySettings | null
}

/** Belongs in every message about a wrong pin. */
export const TLS_PROXY_ADVICE =
  'If a proxy or load balancer ends TLS there, make it pass TCP through: see docs/guides/load-balancer.md'

const failureOf = (error: unknown, signal: AbortSignal): PinnedSocketResult => {
  const detail = errorMessageOf(error)
  if (error instanceof ProxyError) return { ok: false, code: 'unreachable', detail, isProxyError: true }
  if ((error as NodeJS.ErrnoException).code === 'ETIMEDOUT')
    return { ok: false, code: 'timeout', detail: 'no TLS connection' }
  return { ok: false, code: 'unreachable', detail: signal.aborted ? 'cancelled' : detail }
}

/**
 * Connects with TLS 1.3 and compares the certificate's SPKI with the pin before any data is written. Host
 * names and CAs are not checked, because the pin is the identity, so Node's own verification is turned off.
 */
export const openPinnedSocket = async ({
  url,
  pin,
  ...options
}: PinnedSocketOptions): Promise<PinnedSocketResult> => {
  try {
    const socket = await connectUnverified(url, options)
    const certificate = socket.getPeerX509Certificate()
    const seen = certificate && certificatePin(certificate)
    if (seen === pin) return { ok: true, socket }
    socket.destroy()
    return { ok: false, code: 'pin-mismatch', detail: `saw ${seen ?? 'no certificate'}. ${TLS_PROXY_ADVICE}` }
  } catch (error) {
    return failureOf(error, options.signal)
  }
}

/** Returns a certificate's pin in curl's format: `sha256//` and the base64 SHA-256 of its public key info. */
export const certificatePin = ({ publicKey }: X509Certificate): string => {
  const info = publicKey.export({ type: 'spki', format: 'der' })
  return `sha256//${createHash('sha256').update(info).digest('base64')}`
}
