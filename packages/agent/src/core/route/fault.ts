import type { ProcRoute } from '../parse/linux/proc-route.ts'
import { routeCidr, isDummyDefaultRoute, isDroverServiceRoute, defaultRouteState } from './state.ts'
import type { DesiredServiceRoute } from './unit.ts'

/**
 * What can be wrong with Drover's dummy default route and its route to the service CIDR. Both should exist
 * only while the host has no real default route.
 */
export type DummyRouteFault = 'not-needed' | 'gone' | 'service-route-gone'

/**
 * Compares the routing table with the routes that Drover's unit should create. Returns null if they match or
 * there is no such unit.
 */
export const findDummyRouteFault = (
  routes: readonly ProcRoute[],
  desired: DesiredServiceRoute | null,
): DummyRouteFault | null => {
  if (desired === null) return null
  const state = defaultRouteState(routes)
  if (state === 'real')
    return routes.some(isDummyDefaultRoute) || routes.some(isDroverServiceRoute) ? 'not-needed' : null
  if (state === 'none') return 'gone'
  return routes.some(
    (route) =>
      isDroverServiceRoute(route) && route.iface === desired.iface && routeCidr(route) === desired.services,
  )
    ? null
    : 'service-route-gone'
}
