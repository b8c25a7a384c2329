import type { Address, NetworkSection } from '@drover/protocol'
import type { IpLink, IpRoute } from '../linux/ip.ts'
import { isContainerLink, isTunnelLink } from './link-kinds.ts'

/** The route that the kernel picks for an external address, according to `ip -j route get`. */
type KernelRouteLookup = { readonly dev: string; readonly table: string | null }

type DefaultRoute = NonNullable<NetworkSection['defaultRoute']>

/**
 * Picks the default route that a cluster can rely on: main table, lowest metric, IPv4 before IPv6, first hop
 * of equal-cost paths, and never a tunnel. `kernel` is the kernel's own route lookup for an external address,
 * which includes policy routing.
 */
export const chooseDefaultRoute = (
  links: readonly IpLink[],
  routes: readonly IpRoute[],
  kernel: KernelRouteLookup | null,
): DefaultRoute | null => {
  const usable = routes.filter((route) => isCandidate(links, route))
  const best =
    routeWithLowestMetric(usable.filter((route) => route.family === 4)) ?? routeWithLowestMetric(usable)
  if (best?.dev === undefined || best.dev === null) return null
  const notes = notesOn(best, { usable, routes, links, kernel })
  return {
    iface: best.dev,
    via: best.via,
    source: best.source ?? sourceOf(links, best),
    evidence: [best.line, ...notes].join('; ').slice(0, 400),
  }
}

const isDefault = (route: IpRoute): boolean =>
  route.dst === 'default' && route.table === 'main' && route.dev !== null

const isCandidate = (links: readonly IpLink[], route: IpRoute): boolean => {
  const link = links.find((one) => one.name === route.dev)
  if (!isDefault(route) || link === undefined || !route.alive) return false
  return !link.loopback && !isTunnelLink(link) && !isContainerLink(link)
}

const routeWithLowestMetric = (routes: readonly IpRoute[]): IpRoute | undefined =>
  routes.toSorted((a, b) => a.metric - b.metric)[0]

type RouteContext = {
  readonly usable: readonly IpRoute[]
  readonly routes: readonly IpRoute[]
  readonly links: readonly IpLink[]
  readonly kernel: KernelRouteLookup | null
}

const notesOn = (best: IpRoute, seen: RouteContext): readonly string[] => {
  const others = seen.usable.filter((route) => route !== best && route.family === best.family)
  const skipped = seen.routes.filter((route) => isDefault(route) && !isCandidate(seen.links, route))
  return [
    ...(best.hops > 1 ? [`first of ${String(best.hops)} equal paths`] : []),
    ...others.map((route) => `also ${route.line}`),
    ...skipped.map((route) => `not ${route.line}`),
    ...(seen.kernel === null || seen.kernel.dev === best.dev
      ? []
      : [
          `policy sends traffic out by ${seen.kernel.dev}${seen.kernel.table === null ? '' : ` (table ${seen.kernel.table})`}`,
        ]),
  ]
}

const sourceOf = (links: readonly IpLink[], route: IpRoute): string | null => {
  const addresses = links.find((link) => link.name === route.dev)?.addresses ?? []
  const own = addresses.filter((address) => address.ip.includes(':') === (route.family === 6))
  return (own.find(({ passing }) => passing === undefined) ?? own[0])?.ip ?? null
}

/**
 * Returns the source address that the kernel uses for a route: the route's own `src`, or else the link's
 * first stable IPv4 address.
 */
const routeSourceOf = (route: IpRoute, link: IpLink): string | undefined =>
  route.source ?? link.addresses.find(({ ip, passing }) => !ip.includes(':') && passing === undefined)?.ip

/**
 * Annotates an IPv4 address with the route that uses it as source, to distinguish the host's own address from
 * a floating one. IPv6 is left unchanged, because the kernel picks the source per destination.
 */
const withSourceRoute = (address: Address, link: IpLink, routes: readonly IpRoute[]): Address => {
  if (address.ip.includes(':')) return address
  const own = routes.filter(({ family, dev, alive }) => family === 4 && dev === link.name && alive)
  if (own.length === 0) return address
  const route = own.find((route) => routeSourceOf(route, link) === address.ip)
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

/** The port that tailscaled uses unless /etc/default/tailscaled overrides it. */
const DEFAULT_TAILSCALE_PORT = 41_641

/**
 * Parses each tunnel's UDP port from `wg show all listen-port` and /etc/default/tailscaled. Port 0 means a
 * random port and is omitted.
 */
export const parseVpnPorts = (wireguard: string, tailscaled: string): ReadonlyMap<string, number> => {
  const ports = [...wireguard.matchAll(/^(\S+)\t(\d+)$/gm)].map(
    ([, name = '', port]) => [name, Number(port)] as const,
  )
  const tailscale = Number(/^PORT=["']?(\d+)/m.exec(tailscaled)?.[1] ?? DEFAULT_TAILSCALE_PORT)
  return new Map(
    [...ports, ['tailscale0', tailscale] as const].filter(([, port]) => port > 0 && port <= 65_535),
  )
}
