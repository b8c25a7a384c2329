// When hosts need a firewall and WireGuard. The planner decides with this, and `drover up` tells the user of it
// before a coordinator exists.

import { isVirtualInterfaceName } from './interfaces.ts'
import { isPublicAddress } from './ranges.ts'

/** True if the internet may reach one of these addresses, other than through a VPN or a container bridge. */
export const hasPublicAddress = (
  addresses: readonly { readonly iface: string; readonly ip: string }[] = [],
): boolean => addresses.some(({ iface, ip }) => !isVirtualInterfaceName(iface) && isPublicAddress(ip))

export type HostExposure = {
  readonly hasPublicAddress: boolean
  /** It runs ufw, firewalld or saved iptables rules, in which Drover can open ports. */
  readonly hasOwnFirewall: boolean
  /** Pod traffic to other hosts uses a public address. */
  readonly isNodePublic: boolean
  readonly lacksWireguard: boolean
}

/** Returns why a new cluster on these hosts gets a firewall, or null if it doesn't. */
export const firewallReasonOf = (hosts: readonly HostExposure[]): string | null => {
  if (hosts.some((host) => host.hasPublicAddress)) return 'a host has a public address'
  return hosts.some(({ hasOwnFirewall }) => hasOwnFirewall)
    ? "a host's own firewall would block the cluster"
    : null
}

/** A single host needs WireGuard only for the hosts that join later, so it may go without if it lacks it. */
export const needsWireguard = (hosts: readonly HostExposure[]): boolean =>
  hosts.some(({ isNodePublic }) => isNodePublic) && (hosts.length > 1 || hosts[0]?.lacksWireguard === false)

/** Programs whose ports stay usable behind the firewall, or are of no use to other machines. */
export const HARMLESS_LISTENERS =
  /^(?:sshd|systemd-(?:network|resolve|timesyn)|avahi-daemon|dhc|NetworkManager|chronyd|ntpd|rpcbind|k3s)/
