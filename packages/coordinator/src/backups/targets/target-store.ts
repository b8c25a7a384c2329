import { DroverError } from '@drover/protocol'
import type { Upload } from './upload.ts'

/** One version of a file in a target. Paths are relative to the target's root. */
export type StoredFile = {
  readonly path: string
  readonly bytes: number
  readonly modifiedAt: number
  /** Null if the target keeps no versions. */
  readonly version: string | null
  readonly etag: string
}

export type UnreadableFile = { readonly path: string; readonly reason: string }

/** The files of an S3 bucket or a folder. A fault of the target is thrown as a `target.*` error. */
export type TargetStore = {
  /**
   * Lists every version of the files whose path starts with the prefix, also of deleted files. With
   * `onUnreadable`, a subfolder that can't be read is reported and skipped.
   */
  readonly list: (
    prefix: string,
    signal: AbortSignal,
    onUnreadable?: (file: UnreadableFile) => void,
  ) => Promise<readonly StoredFile[]>
  readonly read: (file: StoredFile, signal: AbortSignal) => AsyncIterable<Uint8Array>
  /**
   * Writes a file, or continues an interrupted write, and resolves once the target is known to hold the right
   * bytes. Throws `copy.damaged` if the upload doesn't match its own checksum.
   */
  readonly write: (path: string, upload: Upload, signal: AbortSignal) => Promise<StoredFile>
  /** Deletes all versions of the files, in this order. Resolves with false if object lock protects one. */
  readonly remove: (paths: readonly string[], signal: AbortSignal) => Promise<boolean>
  /** Frees what interrupted writes have left under the prefix, except for the paths that will be continued. */
  readonly discardPartial: (prefix: string, keep: ReadonlySet<string>, signal: AbortSignal) => Promise<void>
}

export const isDamage = (error: unknown): boolean =>
  error instanceof DroverError && error.code === 'copy.damaged'

/** The target doesn't respond at all, which says nothing about its files. */
export class TargetDownError extends DroverError {
  constructor(message: string) {
    super('target.unreachable', message)
  }
}

/** True if a target that responds has failed to deliver one file, so that others may still be readable. */
export const isFileFault = (error: unknown): error is DroverError =>
  error instanceof DroverError && error.code.startsWith('target.') && !(error instanceof TargetDownError)

/** Returns a `catch` handler that reports a file as unreadable and returns `fallback`. It throws other errors. */
export const skipUnreadable =
  <T>(path: string, fallback: T, report: (file: UnreadableFile) => void) =>
  (error: unknown): T => {
    if (!isFileFault(error)) throw error
    report({ path, reason: error.message })
    return fallback
  }

export const unusable = (message: string): DroverError => new DroverError('target.unusable', message)

export const storedWrongly = (path: string): DroverError =>
  unusable(
    `the target accepted ${path}, but doesn't hold the bytes that were sent: check its disks and any proxy`,
  )
