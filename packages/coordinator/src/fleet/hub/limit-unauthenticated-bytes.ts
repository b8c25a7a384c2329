import type { Duplex } from 'node:stream'
import { HELLO_OFFSETS, SIGNATURE_LENGTH, WIRE_LIMITS } from '@drover/protocol/wire'

/**
 * The most that a peer needs to send before it is authenticated: the HELLO handshake message and its framing,
 * with room for a close frame.
 */
const MAX_UNAUTHENTICATED_BYTES = HELLO_OFFSETS.body + WIRE_LIMITS.helloBody + 2 * SIGNATURE_LENGTH + 1_024

/**
 * Limits the bytes that an unauthenticated peer may send, including incomplete messages, so that many such
 * peers can't exhaust memory. Call `lift` once the host is authenticated.
 */
export const limitUnauthenticatedBytes = (socket: Duplex, onExceeded: () => void): { lift: () => void } => {
  let received = 0
  const count = (chunk: Buffer): void => {
    received += chunk.length
    if (received > MAX_UNAUTHENTICATED_BYTES) onExceeded()
  }
  socket.on('data', count)
  return {
    lift: () => {
      socket.off('data', count)
    },
  }
}
