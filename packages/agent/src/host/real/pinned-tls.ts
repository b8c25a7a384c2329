import { createHash, type X509Certificate } from 'node:crypto'
import type { Socket } from 'node:net'
import { connect, type TLSSocket } from 'node:tls'
import { DroverError } from '@drover/protocol'
import { tunnelIfProxied } from '@drover/protocol/node'
import { readHostProxies } from './host-proxies.ts'
import { PermanentDownloadError } from './download-errors.ts'

/**
 * Returns the base64 SHA-256 of a certificate's public key info, as used by curl's `--pinnedpubkey
 * sha256//…`.
 */
export const spkiPin = (certificate: X509Certificate): string =>
  createHash('sha256')
    .update(certificate.publicKey.export({ type: 'spki', format: 'der' }))
    .digest('base64')

const TIMEOUT_MS = 20_000

const tunnel = async (url: URL, root: string): Promise<Socket | null> => {
  try {
    return await tunnelIfProxied(url, readHostProxies(root), AbortSignal.timeout(TIMEOUT_MS))
  } catch (error) {
    throw new DroverError('binary.origin', error instanceof Error ? error.message : String(error))
  }
}

/**
 * Opens a TLS connection and verifies the server's public key against the pin before any data is sent. Uses
 * the proxy of the host under `root`, if one applies.
 */
export const connectPinned = async (url: URL, pin: string, root = ''): Promise<TLSSocket> => {
  const proxySocket = await tunnel(url, root)
  return new Promise((resolve, reject) => {
    const host = url.hostname.replace(/^\[|\]$/g, '')
    // The pin is stronger than a CA chain, so the chain isn't verified.
    const socket = connect({
      ...(proxySocket === null ? { host, port: Number(url.port || 443) } : { socket: proxySocket }),
      rejectUnauthorized: false,
      timeout: TIMEOUT_MS,
    })
    const end = (error: DroverError): void => {
      socket.destroy()
      reject(error)
    }
    const fail = (reason: string): void => end(new DroverError('binary.origin', `${url.host}: ${reason}`))
    socket.once('timeout', () => fail('no answer within 20 s'))
    socket.once('error', (error: Error) => fail(error.message))
    socket.once('secureConnect', () => {
      const certificate = socket.getPeerX509Certificate()
      if (certificate === undefined || spkiPin(certificate) !== pin)
        return end(new PermanentDownloadError(`${url.host}: its key doesn't match the pin`))
      socket.setTimeout(0)
      resolve(socket)
    })
  })
}
