import type { ExistingK3s } from './existing-k3s.ts'
import type { HostStateSection } from './host-state.ts'
import type { Address } from './network.ts'
import type { HostTraits } from './traits.ts'

/** What roles and preflight findings are judged by; a compact digest of the inventory, never predicted. */
export type Measured = {
  readonly cpus: number
  readonly memoryMb: number
  /** p99 of one fsync on the data disk in microseconds; null: the probe did not run. */
  readonly fsyncP99Us: number | null
  readonly diskFreeMb: number
  readonly addresses: readonly Address[]
  readonly defaultInterface: string | null
  /** The line that the default route was read from. */
  readonly defaultEvidence?: string
  /** Tunnels among its interfaces, each with the UDP port at which its peers reach it, where that is known. */
  readonly vpns?: readonly { readonly iface: string; readonly port: number | null }[]
  readonly cgroup: 'v1' | 'v2'
  readonly clockOffsetMs: number
  /** Ports of the k3s table that something else holds: `tcp/6443 (nginx)`. */
  readonly usedPorts: readonly string[]
  /** A k3s that Drover did not install: what was found, empty where none. */
  readonly foreignK3s: readonly string[]
  /** sysctl name to value, of those that `protect-kernel-defaults` needs. */
  readonly kernel: Readonly<Record<string, number>>
  /** Where each kernel module that k3s needs is. */
  readonly modules?: HostStateSection['modules']
  /** Type of the file system that k3s's data is or will be on. */
  readonly filesystem?: string
  /** Networks that the host has routes to, without the default route. */
  readonly routes?: readonly string[]
  /**
   * Least time in microseconds that a new TCP connection from this host to another (by its id) took; absent:
   * never dialled.
   */
  readonly rttUs?: Readonly<Record<string, number>>
  /** Absent: the host's Drover agent is too old to tell. */
  readonly traits?: HostTraits
  /** A k3s that runs and isn't Drover's; absent: there is none, or the host doesn't tell. */
  readonly existing?: ExistingK3s
}
