import type { Readable } from 'node:stream'
import type { Snapshot, Time } from '@drover/protocol'
import { type BackupFile, backupKey } from '../store/backups/backups.ts'

/** A snapshot and the UID of its cluster. Clusters that had the same name never share a backup. */
export type BackupRef = Snapshot & { readonly uid?: string | undefined }

/** A file in the format that hosts upload: its size and encrypted bytes. It isn't opened until `data` is read. */
export type EncryptedBackup = { readonly bytes: number; readonly data: AsyncIterable<Uint8Array> }

/**
 * The coordinator's folders of cluster backups. They hold archives, resumable uploads that become archives,
 * and the files of Drover 0.4 and earlier.
 */
export type BackupStore = {
  /**
   * Lists the complete backups, one per cluster and name; there is no separate index. Throws if any of them
   * can't be read.
   */
  readonly list: () => Promise<readonly BackupFile[]>
  /** Returns how many bytes of a backup have been uploaded, or 0. */
  readonly uploadedBytes: (snapshot: BackupRef) => Promise<number>
  /** Throws `copy.space` if this many more bytes don't fit. */
  readonly requireSpace: (bytes: number) => Promise<void>
  /**
   * Writes the body at offset `from`, which must not exceed the uploaded size, and returns the end offset. If
   * the body throws, the received bytes are kept. If the store is full, the partial upload is deleted and
   * `copy.space` is thrown.
   */
  readonly append: (snapshot: BackupRef, from: number, body: AsyncIterable<Uint8Array>) => Promise<number>
  readonly readUpload: (snapshot: BackupRef) => Promise<EncryptedBackup>
  readonly removeUpload: (snapshot: BackupRef) => Promise<void>
  /** Resolves once a standby that takes over would find this archive. */
  readonly share: (archive: NonNullable<BackupFile['archive']>) => Promise<void>
  /** Deletes a backup's files, if they exist. */
  readonly remove: (files: Pick<BackupFile, 'archive' | 'legacyPath'>) => Promise<void>
  /**
   * For startup. Removes what a crash left of writing or replacing an archive, and the uploads that haven't
   * grown for a week. Returns the number of those uploads.
   */
  readonly removeStaleUploads: (now: Time) => Promise<number>
  /**
   * Moves backups that were stored by cluster name only to their clusters: each of `copies` to its `uid`, and
   * the rest to `owner`. It is safe to interrupt and repeat.
   */
  readonly assign: (
    owner: { readonly cluster: string; readonly uid: string },
    copies: readonly (Snapshot & { readonly uid: string })[],
  ) => Promise<void>
  /** Describes where a cluster's backups are stored, for messages to the operator. */
  readonly locationOf: (cluster: string, uid?: string) => string
}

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
