import type { Snapshot, Time } from '@drover/protocol'
import type { CopyFile } from '../store/copies.ts'

/** A backup is `begun` while it is being uploaded and `whole` once it has been finalized. */
export type CopyStage = 'begun' | 'whole'

/** A snapshot and the UID of its cluster. Clusters that had the same name never share a backup. */
export type CopyRef = Snapshot & { readonly uid?: string | undefined }

/** A stored backup's size and encrypted bytes. The file isn't opened until `data` is read. */
export type SealedCopy = { readonly bytes: number; readonly data: AsyncIterable<Uint8Array> }

/**
 * Storage for encrypted snapshot backups; a store only ever parses their headers. Uploads are appended and
 * can be resumed, with one partial upload per content and one complete backup per name. Every implementation
 * must pass `test/contracts/copies`.
 */
export type CopyStore = {
  /**
   * Lists the complete backups by reading their headers; there is no separate index. Throws if any of them
   * can't be read.
   */
  readonly list: () => Promise<readonly CopyFile[]>
  /** Returns how many bytes of a backup have been uploaded, or 0. */
  readonly begun: (snapshot: CopyRef) => Promise<number>
  /** Throws `copy.space` if this many more bytes don't fit. */
  readonly requireSpace: (bytes: number) => Promise<void>
  /**
   * Writes the body at offset `from`, which must not exceed the uploaded size, and returns the end offset. If
   * the body throws, the received bytes are kept. If the store is full, the partial upload is deleted and
   * `copy.space` is thrown.
   */
  readonly append: (snapshot: CopyRef, from: number, body: AsyncIterable<Uint8Array>) => Promise<number>
  /** Throws if the backup doesn't exist. */
  readonly read: (snapshot: CopyRef, stage: CopyStage) => Promise<SealedCopy>
  /**
   * Durably turns the partial upload into the complete backup, replacing any earlier one with the same name.
   */
  readonly keep: (snapshot: CopyRef) => Promise<void>
  /** Removes a backup. Does nothing if it doesn't exist. */
  readonly remove: (snapshot: CopyRef, stage: CopyStage) => Promise<void>
  /** Removes partial uploads that haven't grown for a week, and returns how many. */
  readonly clear: (now: Time) => Promise<number>
  /**
   * Assigns backups that were stored by cluster name to the given UIDs. `owner` gets all the rest. It can be
   * interrupted and repeated.
   */
  readonly assign: (
    owner: { readonly cluster: string; readonly uid: string },
    copies: readonly (Snapshot & { readonly uid: string })[],
  ) => Promise<void>
  /** Describes where a cluster's backups are stored, for messages to the operator. */
  readonly placeOf: (cluster: string, uid?: string) => string
}
