import type { Duplex } from 'node:stream'
import { HELLO_OFFSETS, SIGNATURE_LENGTH, WIRE_LIMITS } from '@drover/protocol/wire'

/** The maximum size of HELLO and its framing, with room for a close frame. */
const MOST = HELLO_OFFSETS.body + WIRE_LIMITS.helloBody + 2 * SIGNATURE_LENGTH + 1_024

/**
 * Limits the bytes that an unauthenticated peer may send, including incomplete messages, so that many such
 * peers can't exhaust memory. Call `lift` once the host is authenticated.
 */
export const boundStranger = (socket: Duplex, onTooMuch: () => void): { lift: () => void } => {
  let received = 0
  const count = (chunk: Buffer): void => {
    received += chunk.length
    if (received > MOST) onTooMuch()
  }
  socket.on('data', count)
  return {
    lift: () => {
      socket.off('data', count)
    },
  }
}
