import type { SshHost } from './check-hosts.ts'
import type { HostNetwork } from './host-network.ts'

export type NetworkedHost = readonly [host: SshHost, network: HostNetwork]

/** How the cluster is expected to be protected. The planner decides that, once the hosts are enrolled. */
export type Protection = {
  /** The hosts that aren't in the cluster yet. */
  readonly joining: readonly NetworkedHost[]
  /**
   * For a new spec's `network.node`: the user's choice, or a private network between hosts with public
   * addresses.
   */
  readonly nodeNetwork: string | null
  /** True if a node of a new cluster has a public address. */
  readonly isOnPublicAddresses: boolean
  readonly wireguard: boolean
  readonly hasFirewall: boolean
  /** Set if the firewall is the default one, and new. */
  readonly firewallReason: string | null
}
