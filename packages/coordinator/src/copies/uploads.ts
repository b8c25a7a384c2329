import type { Readable } from 'node:stream'
import type { Snapshot } from '@drover/protocol'
import { copyKey } from '../store/copies.ts'

/** The copies that hosts are bringing now. */
export type Uploads = {
  /** Runs what takes in the body, alone for its snapshot. */
  readonly alone: <T>(snapshot: Snapshot, body: Readable, run: () => Promise<T>) => Promise<T>
  /**
   * Runs a change of a stored copy's file and of its entry in the world, one at a time for each name. Take
   * this lock first and the turn inside it, never the other way round.
   */
  readonly withCopyLock: <T>(snapshot: Snapshot, run: () => Promise<T>) => Promise<T>
}

/**
 * Of two uploads of one snapshot the later one goes on: the earlier may hang on a connection that is long
 * dead.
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
