import type { ProcRoute } from '../parse/proc-route.ts'
import { cidrOf, isOurDefault, isOurServiceRoute, routeState } from './state.ts'
import type { WantedRoute } from './unit.ts'

/**
 * How Drover's dummy routes can be wrong. They should exist exactly when the host has no other default route.
 */
export type RouteFault = 'not-needed' | 'gone' | 'service-route-gone'

/**
 * Compares the routing table with the routes that Drover's unit should create. Returns null if they match or
 * there is no such unit.
 */
export const routeFault = (routes: readonly ProcRoute[], kept: WantedRoute | null): RouteFault | null => {
  if (kept === null) return null
  const state = routeState(routes)
  if (state === 'real')
    return routes.some(isOurDefault) || routes.some(isOurServiceRoute) ? 'not-needed' : null
  if (state === 'none') return 'gone'
  return routes.some(
    (route) => isOurServiceRoute(route) && route.iface === kept.iface && cidrOf(route) === kept.services,
  )
    ? null
    : 'service-route-gone'
}
