import type { FrameDirection } from '../wire/frame-layout.ts'
import { decodeFrame, encodeFrame, type FrameContent, type FrameResult } from './frame.ts'
import type { SigningKey, VerifyKey } from './sign.ts'

/** Options for one end of an open session. `sends` is the direction in which this end writes. */
export type FrameChannelOptions = {
  sends: FrameDirection
  sessionId: Uint8Array
  key: SigningKey
  peer: VerifyKey
}

/**
 * Encodes and decodes the frames of one session. Each direction has its own sequence number, which starts at
 * 1 and rises by 1.
 */
export type FrameChannel = {
  /** Encodes and signs the next outgoing frame. */
  seal: (content: FrameContent) => Uint8Array
  /**
   * Verifies and decodes the next incoming frame. After a failure, the session must be closed with the
   * returned code.
   */
  open: (bytes: Uint8Array) => FrameResult
}

/** Creates the frame channel for one session. It must not outlive the connection. */
export const createFrameChannel = (options: FrameChannelOptions): FrameChannel => {
  const { sends, sessionId, key, peer } = options
  const receives: FrameDirection = sends === 'a2c' ? 'c2a' : 'a2c'
  let sent = 0
  let received = 0
  return {
    seal: (content) => {
      const bytes = encodeFrame(content, { direction: sends, sessionId, seq: sent + 1 }, key)
      sent += 1
      return bytes
    },
    open: (bytes) => {
      const result = decodeFrame(bytes, { direction: receives, sessionId, seq: received + 1 }, peer)
      if (result.ok) received += 1
      return result
    },
  }
}
