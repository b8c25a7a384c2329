import { DROVER_LAYOUT } from '@drover/protocol'
import type { contentsOfCopy, PauseResult } from '@drover/protocol/volumes'
import type { GuardScripts } from '../core/linux/pod-freezer.ts'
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
  /** No path may have a symbolic link in it. Each overlay takes the place of the subfolder `to`. */
  readonly folder?: {
    readonly path: AbsolutePath
    readonly isReadOnly: boolean
    readonly overlays?: readonly { readonly path: AbsolutePath; readonly to: string }[]
  }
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

export type ShadowFolder = {
  readonly volume: AbsolutePath
  /** Its parent folder belongs to this copy alone, and only root may enter it. */
  readonly copy: AbsolutePath
  /** The subfolders that stay empty in the copy. */
  readonly skipped: readonly string[]
  /** What must stay free on the copy's disk. */
  readonly reserveBytes: number
}

/** A copy of a volume as of one instant, for restic to read. */
export type ShadowCopy = ShadowFolder & {
  /** The volumes that are copied at the same instant. */
  readonly others?: readonly ShadowFolder[]
  /** The UIDs of the pods to pause, besides those for which the kubelet has mounted a volume. */
  readonly pods?: readonly string[]
  /** The longest pause. */
  readonly limitMs: number
  /** Runs `pause` in a process that outlives the caller, and `thaw` when that ends. */
  readonly guard: {
    readonly start: (scripts: GuardScripts) => Promise<void>
    readonly stop: () => Promise<void>
  }
  readonly onProgress: (detail: string) => void
}

export type ShadowOutcome = { readonly pause: PauseResult; readonly writtenBytes: number }

export type ResticWriter = {
  /** Brings a shadow copy up to date. It is of one instant unless the outcome has an obstacle. */
  readonly shadow: (copy: ShadowCopy) => Promise<ShadowOutcome>
  /** Runs restic on the repository at the coordinator. Throws DroverError unless every process succeeds. */
  readonly run: (command: ResticCommand) => Promise<void>
  /** Brings a copy of the repository up to date. Returns what it had before. */
  readonly copy: (copy: RepositoryCopy) => Promise<CopyContents>
}

export const RESTIC_MUTATIONS: HostSubsystem<object, ResticWriter> = {
  run: ({ args: [verb = ''] }) => verb,
  copy: ({ folder }) => folder,
  shadow: ({ copy }) => copy,
}
