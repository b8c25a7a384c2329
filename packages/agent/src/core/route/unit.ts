import { FALLBACK_ROUTE } from '@drover/protocol'
import { DROVER_FILE_HEADER } from '../k3s/install/unit.ts'

/** The service CIDR, and the interface with the node IP that it should be routed through. */
export type DesiredServiceRoute = { readonly services: string; readonly iface: string }

/**
 * Exits with 1 if another interface has a default route, which makes systemd skip the unit without failing
 * it.
 */
const NO_REAL_DEFAULT_CONDITION = `awk '$$2 == "00000000" && $$8 == "00000000" && $$1 != "${FALLBACK_ROUTE.link}" { real = 1 } END { exit real }' /proc/net/route`

const serviceRoute = ({ services, iface }: DesiredServiceRoute): string =>
  `${services} dev ${iface} metric ${String(FALLBACK_ROUTE.metric)}`

/**
 * Renders the systemd unit that creates the dummy default route at boot, without the Drover agent or a shell.
 * It runs before k3s but after the network is up, so that it can skip hosts with a real default route. The
 * route uses a dummy interface, or an empty bridge if the kernel lacks those. A second route, to the service
 * CIDR, keeps the node IP as the source of service traffic.
 */
export const renderRouteUnit = (wanted: DesiredServiceRoute): string => `${DROVER_FILE_HEADER}
[Unit]
Description=Default route for k3s on a host that has none
After=network-pre.target network-online.target
Before=k3s.service k3s-agent.service

[Service]
Type=oneshot
RemainAfterExit=yes
ExecCondition=${NO_REAL_DEFAULT_CONDITION}
ExecStart=-ip link add dev ${FALLBACK_ROUTE.link} type dummy
ExecStart=-ip link add dev ${FALLBACK_ROUTE.link} type bridge
ExecStart=ip link set dev ${FALLBACK_ROUTE.link} up
ExecStart=ip -4 address replace ${FALLBACK_ROUTE.address} dev ${FALLBACK_ROUTE.link}
ExecStart=ip -4 route replace default via ${FALLBACK_ROUTE.gateway} dev ${FALLBACK_ROUTE.link} metric ${String(FALLBACK_ROUTE.metric)} proto static
ExecStart=-ip -4 route replace ${serviceRoute(wanted)} proto static
ExecStop=-ip -4 route delete ${serviceRoute(wanted)}
ExecStop=-ip link delete dev ${FALLBACK_ROUTE.link}

[Install]
WantedBy=multi-user.target
`

/** Parses the service route from Drover's route unit. Returns null for any other text. */
export const parseRouteUnit = (text: string): DesiredServiceRoute | null => {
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
