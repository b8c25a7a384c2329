import { DROVER_LAYOUT } from '@drover/protocol'
import { type AbsolutePath, absolutePath, joinPath } from './path.ts'
import type { HostSubsystem } from './subsystem.ts'

/** restic's root folder. Beside its program and cache, it sees only the folder of one command. */
export const RESTIC_ROOT = absolutePath(`${DROVER_LAYOUT.state}/restic`)
export const RESTIC_PROGRAM = joinPath(RESTIC_ROOT, 'restic')

/** Where restic sees that folder, and so the path in every snapshot. */
export const VOLUME_MOUNT = '/volume'
export const DUMP_FILE = `${VOLUME_MOUNT}/dump`

/** The coordinator's addresses and key, and the ticket that selects a repository. */
export type RepositoryAccess = {
  readonly coordinators: readonly string[]
  readonly pin: string | null
  readonly ticket: string
}

export type ResticCommand = {
  readonly access: RepositoryAccess
  readonly password: string
  readonly args: readonly string[]
  readonly isLowPriority: boolean
  /** The path must have no symbolic link in it. */
  readonly folder?: { readonly path: AbsolutePath; readonly isReadOnly: boolean }
  /** restic is stopped once the disk that it writes to has less space left. */
  readonly reserveBytes: number
  /** Arguments of a kubectl whose output is restic's input. It must end with `trailer`, which is cut off. */
  readonly from?: { readonly kubectl: readonly string[]; readonly trailer: string }
  /** Arguments of a kubectl that gets restic's output, or a function that gets each line. Default: dropped. */
  readonly to?: readonly string[] | ((line: string) => void)
}

export type RepositoryCopy = {
  readonly access: RepositoryAccess
  readonly folder: AbsolutePath
  /** False only returns the files that the coordinator has lost. */
  readonly updates: boolean
  /**
   * Throws unless the copy may have `total` bytes, of which `growth` are new. `isBrief` allows less free
   * space.
   */
  readonly checkSpace: (bytes: {
    readonly total: number
    readonly growth: number
    readonly isBrief: boolean
  }) => Promise<void>
  readonly onProgress: (detail: string) => void
}

export type ResticWriter = {
  /** Runs restic on the repository at the coordinator. Throws DroverError unless every process succeeds. */
  readonly run: (command: ResticCommand) => Promise<void>
  /** Brings a copy of the repository up to date. */
  readonly copy: (copy: RepositoryCopy) => Promise<void>
}

export const RESTIC_MUTATIONS: HostSubsystem<object, ResticWriter> = {
  run: ({ args: [verb = ''] }) => verb,
  copy: ({ folder }) => folder,
}
