import type { NetworkSection } from '@drover/protocol'
import type { IpLink } from '../parse/linux/ip-addr.ts'
import type { IpRoute } from '../parse/linux/ip-route.ts'
import { isContainerLink, isTunnelLink } from './link-kinds.ts'

/** The route that the kernel picks for an external address, according to `ip -j route get`. */
export type KernelRouteLookup = { readonly dev: string; readonly table: string | null }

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
  const best = lowest(usable.filter((route) => route.family === 4)) ?? lowest(usable)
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

const lowest = (routes: readonly IpRoute[]): IpRoute | undefined =>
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
