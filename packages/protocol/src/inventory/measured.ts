import type { ExistingK3s } from './existing-k3s.ts'
import type { HostStateSection } from './host-state.ts'
import type { Address } from './network.ts'
import type { HostTraits } from './traits.ts'

/**
 * A compact summary of a host's inventory, used to assign roles and run preflight checks. The planner never
 * predicts changes to it.
 */
export type HostMeasurements = {
  readonly cpus: number
  readonly memoryMb: number
  /** The p99 fsync latency of the data disk in microseconds, or null if it was not measured. */
  readonly fsyncP99Us: number | null
  readonly diskFreeMb: number
  readonly addresses: readonly Address[]
  /** The kind of each interface by its name, also of those without an address. Null for a network card. */
  readonly links?: Readonly<Record<string, string | null>>
  readonly defaultInterface: string | null
  /** The IPv4 address from which the default route sends. */
  readonly defaultSource?: string
  /** The line of `ip` output that shows the default route. */
  readonly defaultEvidence?: string
  /** Set if the host has an IPv6 address, but no IPv6 default route. */
  readonly lacksIpv6DefaultRoute?: true
  /** The host's VPN interfaces, each with its UDP listening port if known. */
  readonly vpns?: readonly { readonly iface: string; readonly port: number | null }[]
  readonly cgroup: 'v1' | 'v2'
  readonly clockOffsetMs: number
  /** Ports that k3s needs but another process is using, such as `tcp/6443 (nginx)`. */
  readonly usedPorts: readonly string[]
  /** Traces of a k3s that Drover did not install. Empty if there are none. */
  readonly foreignK3s: readonly string[]
  /** The sysctls that `protect-kernel-defaults` needs, and each interface's `accept_ra`, by name. */
  readonly kernel: Readonly<Record<string, number>>
  /** The availability of each kernel module that k3s needs. */
  readonly modules?: HostStateSection['modules']
  /** Type of the file system that k3s's data is or will be on. */
  readonly filesystem?: string
  /** Networks that the host has routes to, without the default route. */
  readonly routes?: readonly string[]
  /**
   * The minimum TCP connect time from this host to other hosts, in microseconds by host id. Omitted if never
   * measured.
   */
  readonly rttUs?: Readonly<Record<string, number>>
  /**
   * Host properties that commonly cause problems for k3s. Omitted if the host's Drover agent is too old to
   * report them.
   */
  readonly traits?: HostTraits
  /** A running k3s that Drover did not install. Omitted if there is none or the host doesn't report it. */
  readonly existing?: ExistingK3s
}
