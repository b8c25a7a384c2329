import type { Address } from '@drover/protocol'
import type { IpLink } from '../parse/linux/ip-addr.ts'
import type { IpRoute } from '../parse/linux/ip-route.ts'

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
export const withSourceRoute = (address: Address, link: IpLink, routes: readonly IpRoute[]): Address => {
  if (address.ip.includes(':')) return address
  const own = routes.filter(({ family, dev, alive }) => family === 4 && dev === link.name && alive)
  if (own.length === 0) return address
  const route = own.find((route) => sourceOf(route, link) === address.ip)
  return { ...address, source: route === undefined ? null : route.line.slice(0, 200) }
}
