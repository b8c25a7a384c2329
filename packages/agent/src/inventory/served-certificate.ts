import type { X509Certificate } from 'node:crypto'
import { connect } from 'node:tls'

/** The local API server responds either immediately or not at all. */
const TIMEOUT_MS = 2_000

/**
 * Returns the TLS certificate served on a local port, or null. k3s renews it separately from its files, so
 * only the port shows which one is in use. It isn't verified, because no data is sent and an expired
 * certificate must still be reported.
 */
export const fetchServedCertificate = (port: number): Promise<X509Certificate | null> =>
  new Promise((resolve) => {
    const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false })
    const end = (certificate: X509Certificate | null): void => {
      socket.destroy()
      resolve(certificate)
    }
    socket.setTimeout(TIMEOUT_MS, () => end(null))
    socket.on('error', () => end(null))
    socket.on('close', () => end(null))
    socket.on('secureConnect', () => end(socket.getPeerX509Certificate() ?? null))
  })
