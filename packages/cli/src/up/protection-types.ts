import type { SshHost } from './check-hosts.ts'
import type { HostNetwork } from './host-network.ts'

/** How a new spec keeps strangers out. */
export type NewProtection = {
  /** The value of `network.node`: the user's choice, or a private network between hosts with public addresses. */
  readonly nodeNetwork: string | null
  /** True if a node's address is public. */
  readonly isOnPublicAddresses: boolean
  readonly wireguard: boolean
  readonly firewall: NewFirewall | null
}

export type NetworkedHost = readonly [host: SshHost, network: HostNetwork]

export type Protection = {
  /** The hosts that aren't in the cluster yet. */
  readonly joining: readonly NetworkedHost[]
  /** Null if there is a spec already, or a cluster to adopt. Neither is changed. */
  readonly chosen: NewProtection | null
  /** True if the spec has a firewall, or gets one. */
  readonly hasFirewall: boolean
}

export type NewFirewall = {
  readonly admins: readonly string[]
  readonly ssh: readonly number[]
  readonly vpnPorts?: readonly number[]
}
