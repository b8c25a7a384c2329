import type { BinFolder } from '@drover/protocol/systems'
import { targetFromFirstArg, type HostSubsystem } from './subsystem.ts'
import type { AbsolutePath } from './path.ts'

/** File metadata, without following symlinks. `modifiedMs` is Unix time. */
export type FileStat = {
  readonly kind: 'file' | 'folder' | 'link' | 'other'
  readonly mode: number
  readonly uid: number
  readonly bytes: number
  /** Without its holes, and divided among its hard links. */
  readonly storedBytes: number
  readonly modifiedMs: number
}

/** A regular file that `search` has found. */
export type FoundFile = {
  readonly name: string
  /** Relative to the searched folder. Like `name`, it has one Latin-1 character for each byte. */
  readonly path: string
  readonly bytes: number
  /** Without its holes, and divided among its hard links. */
  readonly storedBytes: number
  /** When its content or its attributes last changed, which no program can set back. */
  readonly changedMs: number
  /** Whether a process has it mapped for writing, on a file system that may not change its times for that. */
  readonly isMapped: () => boolean
  /** Reads the first bytes as Latin-1. Returns '' once the search has read its maximum of files. */
  readonly readStart: (bytes: number) => string
}

/** `extended`: a file has grown, or its holes were filled, and it still has all the data that it had. */
export type DataChange = 'extended' | 'overwritten' | 'removed'

/** The file `name` in the subfolder `folders` of `from` becomes `as` in the same subfolder of `to`. */
export type FilePlacement = Readonly<Record<'from' | 'to', AbsolutePath>> & {
  readonly folders: readonly string[]
  readonly name: string
  readonly as: string
  readonly overwrite: boolean
}

/** `unchanged`: it had the same content, owner and mode. `exists`: it differs, and wasn't overwritten. */
export type PlacementOutcome = 'created' | 'replaced' | 'unchanged' | 'exists'

export type FilesReader = {
  /**
   * Reads a regular file, or returns null if it doesn't exist. Throws if it exceeds `maxBytes` (default 1
   * MiB).
   */
  readonly read: (path: AbsolutePath, maxBytes?: number) => Promise<Uint8Array | null>
  /** Reads a regular file of at most 1 MiB as text. */
  readonly text: (path: AbsolutePath) => Promise<string | null>
  /** Returns true if a path exists. A dangling symlink counts. */
  readonly has: (path: AbsolutePath) => Promise<boolean>
  readonly stat: (path: AbsolutePath) => Promise<FileStat | null>
  /** Returns a folder's entry names, sorted, or null if the folder doesn't exist. */
  readonly list: (path: AbsolutePath) => Promise<readonly string[] | null>
  /**
   * Returns the first result of `identify` for the regular files below a folder that an untrusted process may
   * be changing. It follows no symlink, opens no special file, and skips what it can't read or what is over
   * 200 folders deep. The path must have no symlink in it.
   */
  readonly search: (
    folder: AbsolutePath,
    identify: (file: FoundFile) => string | null,
  ) => Promise<string | null>
  /**
   * Reads a file that `search` has found, as carefully. The returned function says what has happened to the
   * file's data since, or returns null if nothing has. For a mapped file, it doesn't trust the times.
   */
  readonly watchData: (
    folder: AbsolutePath,
    path: string,
    isMapped: boolean,
  ) => Promise<() => Promise<DataChange | null>>
  readonly readLink: (path: AbsolutePath) => Promise<string | null>
  /** Resolves all symlinks in a path. Returns null if it doesn't exist. */
  readonly realPath: (path: AbsolutePath) => Promise<AbsolutePath | null>
  /** SHA-256 of a regular file as hex. A `prefix` is hashed before the file's bytes. */
  readonly sha256: (path: AbsolutePath, prefix?: string) => Promise<string | null>
  /** Bytes free for root on the file system that holds the path or its nearest existing parent. */
  readonly freeBytes: (path: AbsolutePath) => Promise<number>
  /** The size of the file system that holds the path or its nearest existing parent. */
  readonly diskBytes: (path: AbsolutePath) => Promise<number>
  /**
   * Returns the folder of the first of these programs that is installed. If none is installed, returns the
   * folder to install them in: /usr/local/bin, or /opt/bin if /usr/local/bin is read-only.
   */
  readonly binFolder: (names: readonly string[]) => BinFolder
}

/** Read and write access to a host's files. Each change is durable once its promise resolves. */
export type FilesWriter = FilesReader & {
  /**
   * Writes a file atomically: temporary file in the same folder, fsync, rename, then fsync of the folder.
   * Creates missing folders (0755).
   */
  readonly write: (path: AbsolutePath, content: string | Uint8Array, mode: number) => Promise<void>
  /** Adds bytes to an existing file. A crash may leave only some of them. */
  readonly append: (path: AbsolutePath, content: Uint8Array) => Promise<void>
  readonly makeFolder: (path: AbsolutePath, mode: number) => Promise<void>
  /** Removes a file or symlink, if it exists. */
  readonly remove: (path: AbsolutePath) => Promise<void>
  /** Removes a folder if it is empty. Returns false if it isn't empty or isn't a folder. */
  readonly removeEmpty: (path: AbsolutePath) => Promise<boolean>
  /**
   * Removes a folder recursively, without following symlinks or crossing file systems. Throws if anything
   * remains.
   */
  readonly removeTree: (path: AbsolutePath) => Promise<void>
  readonly rename: (from: AbsolutePath, to: AbsolutePath) => Promise<void>
  readonly symlink: (target: string, path: AbsolutePath) => Promise<void>
  readonly setMode: (path: AbsolutePath, mode: number) => Promise<void>
  /**
   * Duplicates a regular file durably with its mode, owner and times, as a hard link if possible. Replaces
   * `to`.
   */
  readonly duplicate: (from: AbsolutePath, to: AbsolutePath) => Promise<void>
  /**
   * Copies a file's contents to a new, durable file (0600) owned by the agent. It never hard-links, because
   * the source may belong to another user. Replaces `to`.
   */
  readonly copy: (from: AbsolutePath, to: AbsolutePath) => Promise<void>
  /** Decompresses at most `bytes` of a gzip file to a new, durable file (0600). Replaces `to`. */
  readonly gunzip: (from: AbsolutePath, to: AbsolutePath, bytes: number) => Promise<void>
  /**
   * Atomically puts a file, with its owner and mode, below a folder that an untrusted process may be
   * changing. Missing subfolders get their owners and modes too. It follows no symlink.
   */
  readonly place: (placement: FilePlacement) => Promise<PlacementOutcome>
}

/** The mutating methods of `host.files`. */
export const FILES_MUTATING_METHODS: HostSubsystem<FilesReader, FilesWriter> = {
  write: targetFromFirstArg,
  append: targetFromFirstArg,
  makeFolder: targetFromFirstArg,
  remove: targetFromFirstArg,
  removeEmpty: targetFromFirstArg,
  removeTree: targetFromFirstArg,
  rename: targetFromFirstArg,
  symlink: targetFromFirstArg,
  setMode: targetFromFirstArg,
  duplicate: targetFromFirstArg,
  copy: targetFromFirstArg,
  gunzip: targetFromFirstArg,
  place: ({ to }) => to,
}
