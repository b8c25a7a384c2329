import type { ServerResponse } from 'node:http'
import type { Api } from '../types.ts'

/** A client with pending response data must read at least this many bytes between two polls: 1 KB/s. */
const MIN_READ_RATE = { everyMs: 30_000, bytes: 30_000 } as const

/** Whether a response has data waiting for the client, and how many bytes its socket has written so far. */
export type SocketWriteProgress = { readonly isBlocked: boolean; readonly bytes: number }

/**
 * Returns true if the response was blocked at two consecutive polls and the client read almost nothing in
 * between.
 */
export const isReaderStalled = (before: SocketWriteProgress, now: SocketWriteProgress): boolean =>
  before.isBlocked && now.isBlocked && now.bytes - before.bytes < MIN_READ_RATE.bytes

/**
 * Closes connections whose client has stopped reading, because each one holds buffers and an open file. Idle
 * responses, such as event streams, may stay open. `everyMs` is for tests.
 */
export const useSlowReaderTimeout = (app: Api, everyMs: number = MIN_READ_RATE.everyMs): void => {
  const open = new Map<ServerResponse, SocketWriteProgress>()
  app.addHook('onRequest', async (_request, { raw }) => {
    open.set(raw, { isBlocked: false, bytes: 0 })
    raw.once('close', () => open.delete(raw))
  })
  const timer = setInterval(() => {
    for (const [raw, before] of open) {
      const sample: SocketWriteProgress = {
        isBlocked: raw.writableLength > 0,
        bytes: raw.socket?.bytesWritten ?? 0,
      }
      if (isReaderStalled(before, sample)) raw.socket?.destroy()
      open.set(raw, sample)
    }
  }, everyMs)
  timer.unref()
  app.addHook('onClose', async () => clearInterval(timer))
}
