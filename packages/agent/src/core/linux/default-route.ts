import { FALLBACK_ROUTE, formatIpAddress, type HostFacts, parseAddress } from '@drover/protocol'
import type { ProcRoute } from './proc.ts'
import { DROVER_FILE_HEADER } from '../k3s/install/unit.ts'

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

/** The service CIDR, and the interface with the node IP that it should be routed through. */
export type DesiredServiceRoute = {
  readonly services: string
  readonly iface: string
  /**
   * If set, the dummy interface and its default route stay even when the host has a real default route. No
   * service route is added.
   */
  readonly always?: true | undefined
}

/**
 * Exits with 1 if another interface has a default route, which makes systemd skip the unit without failing
 * it.
 */
const NO_REAL_DEFAULT_CONDITION = `awk '$$2 == "00000000" && $$8 == "00000000" && $$1 != "${FALLBACK_ROUTE.link}" { real = 1 } END { exit real }' /proc/net/route`

const serviceRoute = ({ services, iface }: DesiredServiceRoute): string =>
  `${services} dev ${iface} metric ${String(FALLBACK_ROUTE.metric)}`

const CREATE_LINK = `ExecStart=-ip link add dev ${FALLBACK_ROUTE.link} type dummy
ExecStart=-ip link add dev ${FALLBACK_ROUTE.link} type bridge
ExecStart=ip link set dev ${FALLBACK_ROUTE.link} up
ExecStart=ip -4 address replace ${FALLBACK_ROUTE.address} dev ${FALLBACK_ROUTE.link}
ExecStart=ip -4 route replace default via ${FALLBACK_ROUTE.gateway} dev ${FALLBACK_ROUTE.link} metric ${String(FALLBACK_ROUTE.metric)} proto static`

/** This unit has no `ExecStop`, because a restart mustn't remove the Node's address and flannel's interface. */
const PERMANENT_LINK_UNIT = `${DROVER_FILE_HEADER}
[Unit]
Description=Address and default route for k3s that need no network
After=network-pre.target
Before=k3s.service k3s-agent.service

[Service]
Type=oneshot
RemainAfterExit=yes
${CREATE_LINK}

[Install]
WantedBy=multi-user.target
`

/**
 * Renders the systemd unit that creates the dummy default route at boot, without the Drover agent or a shell.
 * It runs before k3s but after the network is up, so that it can skip hosts with a real default route. The
 * route uses a dummy interface, or an empty bridge if the kernel lacks those. A second route, to the service
 * CIDR, keeps the node IP as the source of service traffic.
 */
const renderFallbackUnit = (wanted: DesiredServiceRoute): string => `${DROVER_FILE_HEADER}
[Unit]
Description=Default route for k3s on a host that has none
After=network-pre.target network-online.target
Before=k3s.service k3s-agent.service

[Service]
Type=oneshot
RemainAfterExit=yes
ExecCondition=${NO_REAL_DEFAULT_CONDITION}
${CREATE_LINK}
ExecStart=-ip -4 route replace ${serviceRoute(wanted)} proto static
ExecStop=-ip -4 route delete ${serviceRoute(wanted)}
ExecStop=-ip link delete dev ${FALLBACK_ROUTE.link}

[Install]
WantedBy=multi-user.target
`

export const renderRouteUnit = (wanted: DesiredServiceRoute): string =>
  wanted.always === true ? PERMANENT_LINK_UNIT : renderFallbackUnit(wanted)

/** Parses the service route from Drover's route unit. Returns null for any other text. */
export const parseRouteUnit = (text: string): DesiredServiceRoute | null => {
  if (text === PERMANENT_LINK_UNIT) return { services: '', iface: '', always: true }
  const found = /^ExecStop=-ip -4 route delete (\S+) dev (\S+) metric \d+$/m.exec(text)
  const [, services, iface] = found ?? []
  return !text.startsWith(`${DROVER_FILE_HEADER}\n`) || services === undefined || iface === undefined
    ? null
    : { services, iface }
}

/** Returns the `ip` arguments that replace or delete the route to the service CIDR. */
export const serviceRouteArgs = (
  verb: 'replace' | 'delete',
  wanted: DesiredServiceRoute,
): readonly string[] => ['-4', 'route', verb, ...serviceRoute(wanted).split(' '), 'proto', 'static']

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
  if (desired.always === true) return routes.some(isDummyDefaultRoute) ? null : 'gone'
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
