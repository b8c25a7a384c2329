import { ETCD_MUTATIONS } from './etcd.ts'
import { FILES_MUTATING_METHODS } from './files.ts'
import { KERNEL_MUTATIONS } from './kernel.ts'
import { KUBE_MUTATIONS } from './kube.ts'
import { NET_MUTATIONS } from './net.ts'
import type { SubsystemReader, SubsystemWriter } from './subsystem.ts'
import { SQLITE_MUTATIONS } from './sqlite.ts'
import { TOOLS_MUTATIONS } from './tools.ts'
import { UNITS_MUTATIONS } from './units.ts'
import { RESTIC_MUTATIONS } from './restic.ts'

/**
 * The subsystems that every host implementation provides, whether real, folder-backed or simulated. To add
 * one, define its reader and writer in a new file and list it here.
 */
export const HOST_SUBSYSTEMS = {
  files: FILES_MUTATING_METHODS,
  units: UNITS_MUTATIONS,
  tools: TOOLS_MUTATIONS,
  kernel: KERNEL_MUTATIONS,
  sqlite: SQLITE_MUTATIONS,
  etcd: ETCD_MUTATIONS,
  kube: KUBE_MUTATIONS,
  net: NET_MUTATIONS,
  restic: RESTIC_MUTATIONS,
} as const

type Subsystems = typeof HOST_SUBSYSTEMS

type Pausable = {
  /** Waits for `ms`, or resolves immediately if the step was aborted. */
  readonly pause: (ms: number) => Promise<void>
}

/** Read-only access to all host subsystems, without the firewall that is built on them. */
export type BaseHostReader = Pausable & { readonly [P in keyof Subsystems]: SubsystemReader<Subsystems[P]> }

/** Read and write access to all host subsystems. Every change to a host goes through this interface. */
export type BaseHostWriter = Pausable & { readonly [P in keyof Subsystems]: SubsystemWriter<Subsystems[P]> }
