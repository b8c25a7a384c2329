import { connect, type TLSSocket } from 'node:tls'
import type { ProxySettings } from '../net/proxy.ts'
import { KeyRotationRecordsSchema } from '../wire/handshake.ts'
import { KEY_ROTATION_RECORDS_PATH } from '../wire/limits.ts'
import { parseJsonBytesAs } from './json-bytes.ts'
import { tunnelIfProxied } from './tunnel.ts'

const MAX_RESPONSE_BYTES = 131_072

/** Reads until the peer closes the connection. */
const readAll = (tls: TLSSocket): Promise<Buffer> =>
  new Promise((resolve, reject) => {
    const chunks: Buffer[] = []
    let size = 0
    tls.on('data', (bytes: Buffer) => {
      chunks.push(bytes)
      size += bytes.length
      if (size > MAX_RESPONSE_BYTES) tls.destroy(new Error('the answer is too long'))
    })
    tls.once('end', () => resolve(Buffer.concat(chunks)))
    tls.once('error', reject)
    tls.once('close', () => reject(new Error('the connection was cut')))
  })

const bodyOf = (response: Buffer): Uint8Array => {
  const end = response.indexOf('\r\n\r\n')
  const isGood = end > 0 && response.toString('latin1', 0, 20).startsWith('HTTP/1.1 200 ')
  return isGood ? new Uint8Array(response.subarray(end + 4)) : new Uint8Array()
}

/**
 * Fetches the coordinator's signed key rotation records, for a client that pins an older certificate. The
 * peer is authenticated only by the records' signatures, so the request carries no secrets. Returns an empty
 * list on failure. HTTP is written by hand, because `node:http` would stay in the resident agent's memory.
 */
export const fetchKeyRotationRecords = async (
  url: URL,
  { proxies, signal }: { readonly proxies: ProxySettings | null; readonly signal: AbortSignal },
): Promise<readonly string[]> => {
  let tls: TLSSocket | null = null
  const giveUp = (): void => void tls?.destroy()
  signal.addEventListener('abort', giveUp, { once: true })
  try {
    const through = proxies && (await tunnelIfProxied(url, proxies, signal))
    const host = url.hostname.replaceAll(/[[\]]/g, '')
    tls = connect({
      ...(through === null ? { host, port: Number(url.port || 443) } : { socket: through }),
      rejectUnauthorized: false,
      minVersion: 'TLSv1.3',
      ca: [],
    })
    const answered = readAll(tls)
    tls.write(`GET ${KEY_ROTATION_RECORDS_PATH} HTTP/1.1\r\nHost: ${url.host}\r\nConnection: close\r\n\r\n`)
    const read = parseJsonBytesAs(KeyRotationRecordsSchema, bodyOf(await answered))
    return read.ok ? read.value.succession : []
  } catch {
    return []
  } finally {
    signal.removeEventListener('abort', giveUp)
    tls?.destroy()
  }
}
