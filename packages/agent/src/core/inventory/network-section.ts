import type { NetworkSection } from '@drover/protocol'
import type { IpLink } from '../parse/linux/ip-addr.ts'
import type { IpRoute } from '../parse/linux/ip-route.ts'
import { chooseDefaultRoute, type KernelRouteLookup } from './default-route.ts'
import { withSourceRoute } from './source-address.ts'
import { isContainerLink, isTunnelLink } from './link-kinds.ts'

/** The input for the inventory's network section. `physical` names the interfaces that are backed by a device. */
export type NetworkInput = {
  readonly links: readonly IpLink[]
  readonly routes: readonly IpRoute[]
  readonly physical: ReadonlySet<string>
  readonly kernel: KernelRouteLookup | null
  /** UDP ports of tunnels, by interface name. */
  readonly vpnPorts?: ReadonlyMap<string, number>
}

/**
 * Builds the host's list of NICs, addresses and routes. Loopback and container interfaces are omitted, and
 * lists are truncated to the schema's limits.
 */
export const buildNetworkSection = (input: NetworkInput): NetworkSection => {
  const own = input.links.filter((link) => !link.loopback && !isContainerLink(link))
  const names = new Set(own.map((link) => link.name))
  return {
    nics: own.slice(0, 512).map((link) => ({
      name: link.name,
      mac: link.mac,
      mtu: link.mtu,
      state: link.state,
      physical: input.physical.has(link.name),
      kind: link.kind,
      addresses: link.addresses.slice(0, 64).map((address) => withSourceRoute(address, link, input.routes)),
      ...(isTunnelLink(link) ? { vpn: { port: input.vpnPorts?.get(link.name) ?? null } } : {}),
    })),
    routes: input.routes
      .filter((route) => route.dev === null || names.has(route.dev))
      .slice(0, 1024)
      .map(({ dst, via, dev, metric, table }) => ({ dst, via, dev, metric, table })),
    defaultRoute: chooseDefaultRoute(input.links, input.routes, input.kernel),
  }
}
