import { DROVER_LAYOUT } from '@drover/protocol'
import type { contentsOfCopy } from '@drover/protocol/volumes'
import { type AbsolutePath, absolutePath, joinPath } from './path.ts'
import type { HostSubsystem } from './subsystem.ts'

/**
 * The folder that restic is chrooted into. Besides its program and cache, restic sees only the current
 * command's `folder`.
 */
export const RESTIC_ROOT = absolutePath(`${DROVER_LAYOUT.state}/restic`)
export const RESTIC_PROGRAM = joinPath(RESTIC_ROOT, 'restic')

/** Where a command's `folder` is mounted in the chroot. Every snapshot therefore records this path. */
export const VOLUME_MOUNT = '/volume'
export const DUMP_FILE = `${VOLUME_MOUNT}/dump`

/** The coordinator's addresses and key, and the ticket that selects a repository. */
export type RepositoryAccess = {
  readonly coordinators: readonly string[]
  readonly pin: string | null
  readonly ticket: string
}

/** `onLine` gets all that the command prints. Its last line must end with `trailer`. */
export type DumpReader = {
  readonly kubectl: readonly string[]
  readonly trailer: string
  readonly onLine: (line: string) => void
}

export type ResticCommand = {
  readonly access: RepositoryAccess
  readonly password: string
  readonly args: readonly string[]
  readonly isLowPriority: boolean
  /** The path must have no symbolic link in it. */
  readonly folder?: { readonly path: AbsolutePath; readonly isReadOnly: boolean }
  /** restic is stopped once the disk that it writes to has less than this much free space. */
  readonly reserveBytes: number
  /**
   * Arguments of a kubectl command whose output becomes restic's input. The output must end with `trailer`,
   * which is cut off.
   */
  readonly from?: { readonly kubectl: readonly string[]; readonly trailer: string }
  /**
   * A kubectl command that reads restic's output, or a function that is called with each line. By default,
   * the output is discarded.
   */
  readonly to?: DumpReader | ((line: string) => void)
}

export type RepositoryCopy = {
  readonly access: RepositoryAccess
  readonly folder: AbsolutePath
  /**
   * Only `update` changes the copy. The others upload the files, or the records, that the coordinator has
   * lost.
   */
  readonly action: 'update' | 'leave' | 'records'
  /**
   * Throws unless there is room for a copy of `total` bytes, of which `growth` are new. With `isBrief`, the
   * growth is temporary, so less space has to stay free.
   */
  readonly checkSpace: (bytes: {
    readonly total: number
    readonly growth: number
    readonly isBrief: boolean
  }) => Promise<void>
  readonly onProgress: (detail: string) => void
}

export type CopyContents = ReturnType<typeof contentsOfCopy>

export type ResticWriter = {
  /** Runs restic on the repository at the coordinator. Throws DroverError unless every process succeeds. */
  readonly run: (command: ResticCommand) => Promise<void>
  /** Brings a copy of the repository up to date. Returns what it had before. */
  readonly copy: (copy: RepositoryCopy) => Promise<CopyContents>
}

export const RESTIC_MUTATIONS: HostSubsystem<object, ResticWriter> = {
  run: ({ args: [verb = ''] }) => verb,
  copy: ({ folder }) => folder,
}
