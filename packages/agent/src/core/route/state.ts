import { type HostFacts, FALLBACK_ROUTE, parseAddress, formatIpAddress } from '@drover/protocol'
import type { ProcRoute } from '../parse/linux/proc-route.ts'

const isDefault = (route: ProcRoute): boolean => route.mask === 0

/** Returns true for the default route on Drover's dummy interface. */
export const isDummyDefaultRoute = (route: ProcRoute): boolean =>
  isDefault(route) && route.iface === FALLBACK_ROUTE.link

/** Returns true for any default route that Drover didn't create, including tunnel and reject routes. */
const isRealDefaultRoute = (route: ProcRoute): boolean =>
  isDefault(route) && route.iface !== FALLBACK_ROUTE.link

/** Returns whether the host has a real default route, only Drover's dummy one, or none. */
export const defaultRouteState = (routes: readonly ProcRoute[]): HostFacts['route'] => {
  if (routes.some(isRealDefaultRoute)) return 'real'
  return routes.some(isDummyDefaultRoute) ? 'ours' : 'none'
}

/** Returns true for Drover's route to the service CIDR, which is recognized by its unique metric. */
export const isDroverServiceRoute = (route: ProcRoute): boolean =>
  !isDefault(route) && route.iface !== FALLBACK_ROUTE.link && route.metric === FALLBACK_ROUTE.metric

/** Formats a route's destination as a CIDR. */
export const routeCidr = ({ base, mask }: ProcRoute): string =>
  `${formatIpAddress(4, BigInt(base))}/${String(mask.toString(2).replaceAll('0', '').length)}`

/**
 * Describes the first existing route that overlaps the addresses of Drover's dummy interface, or returns
 * null.
 */
export const findConflictingRoute = (routes: readonly ProcRoute[]): string | null => {
  const ours = Number(parseAddress(FALLBACK_ROUTE.gateway)?.value)
  const found = routes.find(
    (route) =>
      !isDefault(route) && route.iface !== FALLBACK_ROUTE.link && (ours & route.mask) >>> 0 === route.base,
  )
  return found === undefined ? null : `${routeCidr(found)} dev ${found.iface}`
}
