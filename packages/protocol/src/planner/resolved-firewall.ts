import type { HostId } from '../base/ids.ts'

/**
 * Who tests new firewall rules by connecting from outside before they are made permanent: another host, the
 * coordinator, or the operator's CLI.
 */
export type FirewallProber = HostId | 'coordinator' | 'operator'

/**
 * The firewall settings chosen for a plan: the interfaces to filter on each host, and who besides cluster
 * members can test new rules from outside.
 */
export type ResolvedFirewall = {
  /**
   * The firewall settings of each host.
   *
   * - `coordinator`: the coordinator's port if it runs on this host, else null.
   * - `nodeInterface`: set if the host's rules also filter network cards that aren't in `guarded`.
   * - `localNames`: set if the host's rules admit mDNS and LLMNR.
   * - `outside`: filtered interfaces on which no traffic is trusted as coming from a node.
   * - `isFlushed`: firewalld is running, and its reloads flush the rules of k3s.
   * - `externalIp`: its address in the external network, if flannel sends pod traffic there.
   * - `flannelIps`: its addresses on flannel's interface, if that isn't the node interface.
   * - `plannedNetworks`: its IPv4 networks at planning time. Set if admin access should extend to the new LAN
   *   when the host moves to another private network.
   * - `vpnPort`: the UDP port of the VPN tunnel that the node address is on.
   */
  readonly hosts: Readonly<
    Record<
      HostId,
      {
        readonly guarded: readonly string[]
        readonly coordinator: number | null
        readonly nodeInterface?: string
        readonly localNames?: true
        readonly outside?: readonly string[]
        readonly isFlushed?: true
        readonly vpnPort?: number
        readonly externalIp?: string
        readonly flannelIps?: readonly string[]
        readonly plannedNetworks?: readonly string[]
      }
    >
  >
  readonly witnesses: readonly FirewallProber[]
  /**
   * The address that the operator's CLI connects from. Set if only the CLI can test the firewall from
   * outside.
   */
  readonly operator?: string
}
