import { ETCD } from './etcd.ts'
import { FILES } from './files.ts'
import { KERNEL } from './kernel.ts'
import { KUBE } from './kube.ts'
import { NET } from './net.ts'
import type { ReaderOf, WriterOf } from './part.ts'
import { SQLITE } from './sqlite.ts'
import { TOOLS } from './tools.ts'
import { UNITS } from './units.ts'

/**
 * The subsystems that every host implementation provides, whether real, folder-backed or simulated. To add
 * one, define its reader and writer in a new file and list it here.
 */
export const PARTS = {
  files: FILES,
  units: UNITS,
  tools: TOOLS,
  kernel: KERNEL,
  sqlite: SQLITE,
  etcd: ETCD,
  kube: KUBE,
  net: NET,
} as const

type Parts = typeof PARTS

type Patience = {
  /** Waits for `ms`, or resolves immediately if the step was aborted. */
  readonly pause: (ms: number) => Promise<void>
}

/** Read-only access to all host subsystems, without the firewall that is built on them. */
export type PartsReader = Patience & { readonly [P in keyof Parts]: ReaderOf<Parts[P]> }

/** Read and write access to all host subsystems. Every change to a host goes through this interface. */
export type PartsWriter = Patience & { readonly [P in keyof Parts]: WriterOf<Parts[P]> }
