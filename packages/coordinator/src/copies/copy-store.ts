import type { Snapshot, Time } from '@drover/protocol'
import type { CopyFile } from '../store/copies.ts'

/** A copy that is still coming has begun; it is whole once it was kept. */
export type CopyStage = 'begun' | 'whole'

/** A snapshot and the UID of its cluster. Clusters that had the same name share no copy. */
export type CopyRef = Snapshot & { readonly uid?: string | undefined }

/** The bytes of a copy as they lie there; nothing is opened before they are read. */
export type SealedCopy = { readonly bytes: number; readonly data: AsyncIterable<Uint8Array> }

/**
 * Where copies of snapshots go. They come sealed, and a store reads no more of them than their heads. Each
 * grows from its front, over as many tries as that takes; of one content there is one beginning, of one name
 * one whole copy. Every implementation passes `test/contracts/copies`.
 */
export type CopyStore = {
  /**
   * The whole copies, by their heads: what lies there is what there is, no list is kept beside it. Throws
   * where any of them can't be read.
   */
  readonly list: () => Promise<readonly CopyFile[]>
  /** How many bytes have come of a copy, 0 where none have. */
  readonly begun: (snapshot: CopyRef) => Promise<number>
  /** Throws copy.space where so many more bytes do not fit. */
  readonly requireSpace: (bytes: number) => Promise<void>
  /**
   * Writes a body from a place on, which is not behind what has come, and gives the place where it ends. What
   * came stays where the body throws; nothing does where the store is full, which throws copy.space.
   */
  readonly append: (snapshot: CopyRef, from: number, body: AsyncIterable<Uint8Array>) => Promise<number>
  /** Throws where there is none. */
  readonly read: (snapshot: CopyRef, stage: CopyStage) => Promise<SealedCopy>
  /** Makes what has come the whole copy, for good, in the place of an earlier one of its name. */
  readonly keep: (snapshot: CopyRef) => Promise<void>
  /** Removes a copy; nothing happens where there is none. */
  readonly remove: (snapshot: CopyRef, stage: CopyStage) => Promise<void>
  /** Removes beginnings that nothing has come to for a week; how many. */
  readonly clear: (now: Time) => Promise<number>
  /**
   * Gives copies that were stored by the name of their cluster to the UIDs that they carry. `owner` gets all
   * that remain. It can be interrupted and repeated.
   */
  readonly assign: (
    owner: { readonly cluster: string; readonly uid: string },
    copies: readonly (Snapshot & { readonly uid: string })[],
  ) => Promise<void>
  /** Where a person finds the copies of a cluster. */
  readonly placeOf: (cluster: string, uid?: string) => string
}
