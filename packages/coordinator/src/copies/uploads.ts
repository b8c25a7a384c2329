import type { Readable } from 'node:stream'
import type { Snapshot } from '@drover/protocol'
import { copyKey } from '../store/copies.ts'

/** Coordinates the backup uploads in progress. */
export type Uploads = {
  /** Runs the code that consumes an upload's body, as the only upload of that snapshot. */
  readonly alone: <T>(snapshot: Snapshot, body: Readable, run: () => Promise<T>) => Promise<T>
  /**
   * Serializes changes to a backup's file and its entry in the state, per backup name. Take this lock before
   * the global lock, never the other way round.
   */
  readonly withCopyLock: <T>(snapshot: Snapshot, run: () => Promise<T>) => Promise<T>
}

/**
 * When a snapshot is uploaded twice, the later upload aborts the earlier one, which may be stuck on a dead
 * connection.
 */
export const createUploads = (): Uploads => {
  const running = new Map<string, { readonly body: Readable; readonly over: Promise<unknown> }>()
  const locks = new Map<string, Promise<unknown>>()
  return {
    withCopyLock: async (snapshot, run) => {
      const key = copyKey(snapshot.cluster, snapshot.name)
      const result = Promise.resolve(locks.get(key)).then(run)
      const released = result.catch(() => undefined)
      locks.set(key, released)
      try {
        return await result
      } finally {
        if (locks.get(key) === released) locks.delete(key)
      }
    },
    alone: async (snapshot, body, run) => {
      const key = copyKey(snapshot.cluster, snapshot.name)
      const before = running.get(key)
      before?.body.destroy()
      const result = Promise.resolve(before?.over).then(run)
      const mine = { body, over: result.catch(() => undefined) }
      running.set(key, mine)
      try {
        return await result
      } finally {
        if (running.get(key) === mine) running.delete(key)
      }
    },
  }
}
