import type { Readable } from 'node:stream'
import type { Snapshot } from '@drover/protocol'
import { backupKey } from '../store/backups.ts'

/** Coordinates the backup uploads in progress. */
export type BackupUploadTracker = {
  /** Calls `run` to receive an upload, after aborting any earlier upload of the same snapshot. */
  readonly runExclusive: <T>(snapshot: Snapshot, body: Readable, run: () => Promise<T>) => Promise<T>
  /**
   * Serializes changes to a backup's file and its entry in the state, per backup name. Take this lock before
   * the global lock, never the other way round.
   */
  readonly withBackupLock: <T>(snapshot: Snapshot, run: () => Promise<T>) => Promise<T>
}

/**
 * When a snapshot is uploaded twice, the later upload aborts the earlier one, which may be stuck on a dead
 * connection.
 */
export const createUploadTracker = (): BackupUploadTracker => {
  const running = new Map<string, { readonly body: Readable; readonly over: Promise<unknown> }>()
  const locks = new Map<string, Promise<unknown>>()
  return {
    withBackupLock: async (snapshot, run) => {
      const key = backupKey(snapshot.cluster, snapshot.name)
      const result = Promise.resolve(locks.get(key)).then(run)
      const released = result.catch(() => undefined)
      locks.set(key, released)
      try {
        return await result
      } finally {
        if (locks.get(key) === released) locks.delete(key)
      }
    },
    runExclusive: async (snapshot, body, run) => {
      const key = backupKey(snapshot.cluster, snapshot.name)
      const previous = running.get(key)
      previous?.body.destroy()
      const result = Promise.resolve(previous?.over).then(run)
      const upload = { body, over: result.catch(() => undefined) }
      running.set(key, upload)
      try {
        return await result
      } finally {
        if (running.get(key) === upload) running.delete(key)
      }
    },
  }
}
