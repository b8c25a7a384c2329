import { createHash, randomBytes } from 'node:crypto'
import type { TLSSocket } from 'node:tls'

/** The Host header, the request path and the only acceptable subprotocol. */
export type WebSocketUpgradeRequest = {
  readonly host: string
  readonly path: string
  readonly protocol: string
}

/** The constant that a WebSocket server hashes together with the client's key (RFC 6455, 1.3). */
const WEBSOCKET_GUID = '258EAFA5-E914-47DA-95CA-C5AB0DC85B11'
const MAX_RESPONSE_HEAD_BYTES = 16_384

/**
 * Performs the WebSocket upgrade on an unused connection (RFC 6455, 4.1). Resolves with the bytes that
 * followed the response and leaves the connection paused; rejects on any other response or on close. It is
 * hand-written because `ws` would load `node:https` for one request, which keeps 1.2 MB of memory.
 */
export const upgradeToWebSocket = async (
  tls: TLSSocket,
  request: WebSocketUpgradeRequest,
): Promise<Buffer> => {
  const key = randomBytes(16).toString('base64')
  const response = readResponseHead(tls)
  tls.write(
    [
      `GET ${request.path} HTTP/1.1`,
      `Host: ${request.host}`,
      'Connection: Upgrade',
      'Upgrade: websocket',
      'Sec-WebSocket-Version: 13',
      `Sec-WebSocket-Key: ${key}`,
      `Sec-WebSocket-Protocol: ${request.protocol}`,
      '\r\n',
    ].join('\r\n'),
  )
  const { head, rest } = await response
  const problem = validateResponseHead(
    head,
    createHash('sha1')
      .update(key + WEBSOCKET_GUID)
      .digest('base64'),
    request.protocol,
  )
  if (problem !== null) throw new Error(problem)
  return rest
}

type HttpResponse = { readonly head: string; readonly rest: Buffer }

/** Reads up to the empty line that ends the response headers. */
const readResponseHead = (tls: TLSSocket): Promise<HttpResponse> =>
  new Promise((resolve, reject) => {
    let buffered = Buffer.alloc(0)
    const settle = (): void => {
      tls.off('data', onData)
      tls.off('close', closed)
      tls.pause()
    }
    const onData = (bytes: Buffer): void => {
      buffered = Buffer.concat([buffered, bytes])
      const end = buffered.indexOf('\r\n\r\n')
      if (end < 0 && buffered.length <= MAX_RESPONSE_HEAD_BYTES) return
      settle()
      if (end < 0 || end > MAX_RESPONSE_HEAD_BYTES)
        reject(new Error('the answer to the WebSocket upgrade is too long'))
      else resolve({ head: buffered.toString('latin1', 0, end), rest: buffered.subarray(end + 4) })
    }
    const closed = (): void => {
      settle()
      reject(new Error('the connection closed before the WebSocket upgrade was answered'))
    }
    tls.on('data', onData)
    tls.once('close', closed)
    if (tls.closed) closed()
  })

/** Returns an error message if the response headers are invalid, otherwise null. */
const validateResponseHead = (head: string, accept: string, protocol: string): string | null => {
  const [status = '', ...lines] = head.split('\r\n')
  if (!/^HTTP\/1\.1 101(?: |$)/.test(status))
    return `the WebSocket upgrade was answered with ${JSON.stringify(status.slice(0, 80))}`
  const all = (name: string): string =>
    lines
      .filter((line) => line.toLowerCase().startsWith(`${name}:`))
      .map((line) => line.slice(name.length + 1).trim())
      .join(', ')
  if (all('upgrade').toLowerCase() !== 'websocket' || !/(?:^|[ ,])upgrade(?:[ ,]|$)/i.test(all('connection')))
    return "the answer doesn't upgrade to WebSocket"
  if (all('sec-websocket-accept') !== accept) return 'the answer belongs to another WebSocket request'
  if (all('sec-websocket-protocol') !== protocol) return 'the other side uses another protocol'
  return all('sec-websocket-extensions') === '' ? null : 'the server requires an extension'
}
