import type { TLSSocket } from 'node:tls'
import { WIRE_LIMITS } from '@drover/protocol/wire'
import { WebSocket } from 'ws'

/**
 * Internals of the `ws` WebSocket that its types omit: the client/server flag and the method that attaches an
 * existing connection.
 */
type WebSocketInternals = WebSocket & {
  _isServer: boolean
  setSocket: (socket: TLSSocket, head: Buffer, options: object) => void
}

const UnconnectedWebSocket = WebSocket as unknown as new (
  address: null,
  protocols: undefined,
  options: object,
) => WebSocketInternals

/**
 * Wraps an already upgraded connection in a client WebSocket. `head` holds the bytes received after the HTTP
 * response. `ws` has no API for this and would act as a server, so its private `_isServer` flag is cleared.
 * If `ws` ever ignored that flag, the coordinator would reject the first frame as unmasked.
 */
export const createClientSocket = (tls: TLSSocket, head: Buffer): WebSocket => {
  const socket = new UnconnectedWebSocket(null, undefined, {
    autoPong: true,
    maxPendingAutoPongs: 60,
    closeTimeout: 5_000,
  })
  socket._isServer = false
  socket.setSocket(tls, head, {
    allowSynchronousEvents: true,
    maxPayload: WIRE_LIMITS.message,
    maxFragments: WIRE_LIMITS.fragments,
    maxBufferedChunks: WIRE_LIMITS.bufferedChunks,
    skipUTF8Validation: false,
  })
  tls.resume()
  return socket
}
