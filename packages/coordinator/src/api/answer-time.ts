import type { ServerResponse } from 'node:http'
import type { Api } from './types.ts'

/** A client with pending response data must read at least this many bytes between two polls: 1 KB/s. */
const LOOK = { everyMs: 30_000, bytes: 30_000 } as const

/** Whether a response has data waiting for the client, and how many bytes its socket has written so far. */
export type Seen = { readonly waits: boolean; readonly bytes: number }

/**
 * Returns true if the response was blocked at two consecutive polls and the client read almost nothing in
 * between.
 */
export const isUnread = (before: Seen, now: Seen): boolean =>
  before.waits && now.waits && now.bytes - before.bytes < LOOK.bytes

/**
 * Closes connections whose client has stopped reading, because each one holds buffers and an open file. Idle
 * responses, such as event streams, may stay open. `everyMs` is for tests.
 */
export const useAnswerTime = (app: Api, everyMs: number = LOOK.everyMs): void => {
  const open = new Map<ServerResponse, Seen>()
  app.addHook('onRequest', async (_request, { raw }) => {
    open.set(raw, { waits: false, bytes: 0 })
    raw.once('close', () => open.delete(raw))
  })
  const timer = setInterval(() => {
    for (const [raw, before] of open) {
      const seen: Seen = { waits: raw.writableLength > 0, bytes: raw.socket?.bytesWritten ?? 0 }
      if (isUnread(before, seen)) raw.socket?.destroy()
      open.set(raw, seen)
    }
  }, everyMs)
  timer.unref()
  app.addHook('onClose', async () => clearInterval(timer))
}
