import { connect, type TLSSocket } from 'node:tls'
import type { ProxySettings } from '../../net/proxy.ts'
import { connectTcp, endpointOf, serverNameOf } from './connect-tcp.ts'
import { tunnelIfProxied } from './tunnel.ts'

export type UnpinnedRequestOptions = { readonly proxies: ProxySettings | null; readonly signal: AbortSignal }

/** With a `body`, the request is a POST of that JSON. */
type Request = { readonly path: string; readonly body?: object }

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

const requestText = ({ host }: URL, { path, body }: Request): string => {
  const head = `${path} HTTP/1.1\r\nHost: ${host}\r\nConnection: close\r\n`
  if (body === undefined) return `GET ${head}\r\n`
  const json = JSON.stringify(body)
  return `POST ${head}Content-Type: application/json\r\nContent-Length: ${String(Buffer.byteLength(json))}\r\n\r\n${json}`
}

/**
 * Exchanges signed records with a coordinator whose certificate may have changed. The peer isn't
 * authenticated, so the request must carry no secrets. Resolves with the response body, which is empty on
 * failure. HTTP is written by hand, because `node:http` would stay in the resident agent's memory.
 */
export const sendUnpinnedRequest = async (
  url: URL,
  request: Request,
  { proxies, signal }: UnpinnedRequestOptions,
): Promise<Uint8Array> => {
  let tls: TLSSocket | null = null
  const giveUp = (): void => void tls?.destroy()
  signal.addEventListener('abort', giveUp, { once: true })
  try {
    const through = proxies && (await tunnelIfProxied(url, proxies, signal))
    signal.throwIfAborted()
    tls = connect({
      socket: through ?? (await connectTcp({ ...endpointOf(url), signal })),
      servername: serverNameOf(endpointOf(url).host),
      rejectUnauthorized: false,
      minVersion: 'TLSv1.3',
      ca: [],
    })
    const answered = readAll(tls)
    tls.write(requestText(url, request))
    return bodyOf(await answered)
  } catch {
    return new Uint8Array()
  } finally {
    signal.removeEventListener('abort', giveUp)
    tls?.destroy()
  }
}
