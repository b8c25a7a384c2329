import { ROUTE } from '@drover/protocol'
import { OURS } from '../k3s/unit.ts'

/** The service CIDR, and the interface with the node IP that it should be routed through. */
export type WantedRoute = { readonly services: string; readonly iface: string }

/**
 * Exits with 1 if another interface has a default route, which makes systemd skip the unit without failing
 * it.
 */
const UNLESS_REAL = `awk '$$2 == "00000000" && $$8 == "00000000" && $$1 != "${ROUTE.link}" { real = 1 } END { exit real }' /proc/net/route`

const serviceRoute = ({ services, iface }: WantedRoute): string =>
  `${services} dev ${iface} metric ${String(ROUTE.metric)}`

/**
 * Renders the unit that creates the dummy default route at boot, without the agent or a shell. It runs before
 * k3s but after the network is up, so that a real default route is detected. It uses a dummy interface, or a
 * bridge without ports if the kernel lacks one, plus a service route that keeps the node IP as source.
 */
export const renderRouteUnit = (wanted: WantedRoute): string => `${OURS}
[Unit]
Description=Default route for k3s on a host that has none
After=network-pre.target network-online.target
Before=k3s.service k3s-agent.service

[Service]
Type=oneshot
RemainAfterExit=yes
ExecCondition=${UNLESS_REAL}
ExecStart=-ip link add dev ${ROUTE.link} type dummy
ExecStart=-ip link add dev ${ROUTE.link} type bridge
ExecStart=ip link set dev ${ROUTE.link} up
ExecStart=ip -4 address replace ${ROUTE.address} dev ${ROUTE.link}
ExecStart=ip -4 route replace default via ${ROUTE.gateway} dev ${ROUTE.link} metric ${String(ROUTE.metric)} proto static
ExecStart=-ip -4 route replace ${serviceRoute(wanted)} proto static
ExecStop=-ip -4 route delete ${serviceRoute(wanted)}
ExecStop=-ip link delete dev ${ROUTE.link}

[Install]
WantedBy=multi-user.target
`

/** Parses the service route from Drover's route unit. Returns null for any other text. */
export const readRouteUnit = (text: string): WantedRoute | null => {
  const found = /^ExecStop=-ip -4 route delete (\S+) dev (\S+) metric \d+$/m.exec(text)
  const [, services, iface] = found ?? []
  return !text.startsWith(`${OURS}\n`) || services === undefined || iface === undefined
    ? null
    : { services, iface }
}

/** Returns the `ip` arguments that replace or delete the route to the service CIDR. */
export const serviceRouteArgs = (verb: 'replace' | 'delete', wanted: WantedRoute): readonly string[] => [
  '-4',
  'route',
  verb,
  ...serviceRoute(wanted).split(' '),
  'proto',
  'static',
]
