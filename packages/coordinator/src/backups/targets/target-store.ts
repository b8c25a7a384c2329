import { DroverError, type ProxySettings } from '@drover/protocol'
import type { BackupTarget, S3Credentials } from '@drover/protocol/backups'
import type { Upload } from './upload.ts'
import type { Context } from '../../fleet/context.ts'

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

/** The files in a target of any kind. A fault of the target is thrown as a `target.*` error. */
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
  /** Only for a folder: whether it is lost with the coordinator's machine, as all but a network mount are. */
  readonly isOnThisMachine?: (machine: Pick<Context, 'filesystemOf'>) => Promise<boolean>
  /** Only for a kind of target that can protect new files against deletion. */
  readonly objectLock?: ObjectLock
}

export type ObjectLock = {
  /** Returns a store of the same files that requests no locks. */
  readonly disabled: () => TargetStore
  /** Throws if locks are configured and don't work. It leaves a small file at the path. */
  readonly check: (path: string, signal: AbortSignal) => Promise<void>
  /** Protects older files for as long as a new backup that needs them. It must be called at least daily. */
  readonly extend: (
    files: readonly StoredFile[],
    signal: AbortSignal,
    onProgress?: () => void,
  ) => Promise<void>
}

/** `mayDelete` first lists the target again, because another coordinator may just have taken over. */
export type TargetAccess = {
  readonly store: TargetStore
  readonly mayDelete: (signal: AbortSignal) => Promise<boolean>
}

/** Work for a target's replicator, which counts failures by `key`, and runs one job for each `slot`. */
export type TargetJob = {
  readonly key: string
  readonly slot: string
  readonly run: (signal: AbortSignal) => Promise<void>
}

/** A target as a command line names it. `env` provides the AWS and proxy variables. */
export type TargetArguments = {
  readonly url: string
  readonly endpoint?: string | undefined
  readonly region?: string | undefined
  readonly addressing?: 'path' | 'virtual' | undefined
  readonly credentialsFile?: string | undefined
  readonly caFile?: string | undefined
  readonly env: Readonly<Record<string, string | undefined>>
}

/** The settings that only some kinds of target have. A change of one is tested before it is stored. */
export const CONNECTION_SETTINGS = ['endpoint', 'region', 'addressing', 'ca', 'lock', 'credentials'] as const

/** Everything that differs between the kinds of target. Retention, retries and checks work on its store. */
export type TargetDriver = {
  readonly settings: readonly (typeof CONNECTION_SETTINGS)[number][]
  /** Returns a text that is equal for two targets in the same place. */
  readonly placeOf: (target: BackupTarget) => string
  readonly open: (
    target: BackupTarget,
    access: { readonly proxies: ProxySettings; readonly readCredentials: () => Promise<S3Credentials> },
  ) => Promise<TargetStore>
  /** Opens a target for reading, without a database. */
  readonly openFromArguments: (given: TargetArguments) => Promise<TargetStore>
  /** Sets up a new target, and returns notes for the user. */
  readonly prepare?: (
    target: BackupTarget,
    machine: Pick<Context, 'dataDir' | 'filesystemOf'>,
  ) => Promise<readonly string[]>
}

/** The target doesn't respond at all, which says nothing about its files. */
export class TargetDownError extends DroverError {
  constructor(message: string) {
    super('target.unreachable', message)
  }
}

/** The target responds, but would refuse any other file too, as for a wrong key or a used-up download cap. */
export class TargetWideError extends DroverError {}

/** True if a target has responded to a request with a failure. */
export const isRefusal = (error: unknown): error is DroverError =>
  error instanceof DroverError && error.code.startsWith('target.') && !(error instanceof TargetDownError)

/** True if a target has failed to deliver one file. Only that is a reason to use an older backup. */
export const isFileFault = (error: unknown): error is DroverError =>
  isRefusal(error) && !(error instanceof TargetWideError)

/** Returns a `catch` handler that reports a file as unreadable and returns `fallback`. It throws other errors. */
export const skipUnreadable =
  <T>(path: string, fallback: T, report: (file: UnreadableFile) => void, isSkipped = isFileFault) =>
  (error: unknown): T => {
    if (!isSkipped(error)) throw error
    report({ path, reason: error.message })
    return fallback
  }

export const unusable = (message: string): DroverError => new DroverError('target.unusable', message)

export const storedWrongly = (path: string): DroverError =>
  unusable(
    `the target accepted ${path}, but doesn't hold the bytes that were sent: check its disks and any proxy`,
  )
