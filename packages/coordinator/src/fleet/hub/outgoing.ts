import { randomUUID } from 'node:crypto'
import { CLOSE_CODES } from '@drover/protocol/wire'
import { encodeJsonBytes, type FrameChannel, type FrameContent } from '@drover/protocol/node'
import { WebSocket } from 'ws'

/** Writes a session's signed frames in sequence, with a limit on the bytes buffered in its socket. */
export type FrameWriter = {
  send: (t: string, body: unknown, options?: { id?: string; re?: string }) => Promise<void>
  acknowledge: (ids: string[]) => void
}

/**
 * Creates a session's frame writer. A peer that doesn't read is closed with 4429 once `queueBytes` are
 * buffered.
 */
export const createFrameWriter = (
  socket: WebSocket,
  channel: FrameChannel,
  queueBytes: number,
): FrameWriter => {
  const write = async (content: FrameContent): Promise<void> => {
    if (socket.readyState !== WebSocket.OPEN) throw new Error('session is closed')
    if (socket.bufferedAmount + content.body.length > queueBytes) {
      socket.close(CLOSE_CODES.rate)
      throw new Error('send queue is full')
    }
    const bytes = channel.seal(content)
    await new Promise<void>((resolve, reject) => {
      socket.send(bytes, { binary: true }, (error) => {
        if (error) reject(error)
        else resolve()
      })
    })
  }
  return {
    send: async (t, body, options = {}) => {
      const { id = randomUUID(), re } = options
      await write({
        kind: 'data',
        header: re === undefined ? { t, id } : { t, id, re },
        body: encodeJsonBytes(body),
      })
    },
    acknowledge: (ids) => {
      const frame: FrameContent = {
        kind: 'ack',
        header: { t: 'ack', id: randomUUID() },
        body: encodeJsonBytes({ ids }),
      }
      // A failed acknowledgement can be ignored, because the host resends the message and it is acknowledged
      // then.
      write(frame).catch(() => undefined)
    },
  }
}
