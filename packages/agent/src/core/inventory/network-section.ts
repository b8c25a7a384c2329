import type { Address, NetworkSection } from '@drover/protocol'
import type { IpLink } from '../parse/linux/ip-addr.ts'
import type { IpRoute } from '../parse/linux/ip-route.ts'
import { chooseDefaultRoute, type KernelRouteLookup } from './default-route.ts'
import { isContainerLink, isTunnelLink } from './link-kinds.ts'

/**
 * Returns the source address that the kernel uses for a route: the route's own `src`, or else the link's
 * first stable IPv4 address.
 */
const sourceOf = (route: IpRoute, link: IpLink): string | undefined =>
  route.source ?? link.addresses.find(({ ip, passing }) => !ip.includes(':') && passing === undefined)?.ip

/**
 * Annotates an IPv4 address with the route that uses it as source, to distinguish the host's own address from
 * a floating one. IPv6 is left unchanged, because the kernel picks the source per destination.
 */
const withSourceRoute = (address: Address, link: IpLink, routes: readonly IpRoute[]): Address => {
  if (address.ip.includes(':')) return address
  const own = routes.filter(({ family, dev, alive }) => family === 4 && dev === link.name && alive)
  if (own.length === 0) return address
  const route = own.find((route) => sourceOf(route, link) === address.ip)
  return { ...address, source: route === undefined ? null : route.line.slice(0, 200) }
}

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
