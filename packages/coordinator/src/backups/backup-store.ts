import type { Snapshot, Time } from '@drover/protocol'
import type { BackupFile } from '../store/backups.ts'

/** A backup is `begun` while it is being uploaded and `whole` once it has been finalized. */
export type BackupUploadStage = 'begun' | 'whole'

/** A snapshot and the UID of its cluster. Clusters that had the same name never share a backup. */
export type BackupRef = Snapshot & { readonly uid?: string | undefined }

/** A stored backup's size and encrypted bytes. The file isn't opened until `data` is read. */
export type EncryptedBackup = { readonly bytes: number; readonly data: AsyncIterable<Uint8Array> }

/**
 * Storage for encrypted snapshot backups; a store only ever parses their headers. Uploads are appended and
 * can be resumed, with one partial upload per content and one complete backup per name. Every implementation
 * must pass `test/contracts/copies`.
 */
export type BackupStore = {
  /**
   * Lists the complete backups by reading their headers; there is no separate index. Throws if any of them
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
  /** Throws if the backup doesn't exist. */
  readonly read: (snapshot: BackupRef, stage: BackupUploadStage) => Promise<EncryptedBackup>
  /** Durably turns the partial upload into the complete backup, replacing any earlier one with the same name. */
  readonly keep: (snapshot: BackupRef) => Promise<void>
  /** Removes a backup. Does nothing if it doesn't exist. */
  readonly remove: (snapshot: BackupRef, stage: BackupUploadStage) => Promise<void>
  /** Removes partial uploads that haven't grown for a week, and returns how many. */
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
