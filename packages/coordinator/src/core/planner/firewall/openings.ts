import {
  type ClusterSpec,
  type HostId,
  opensOf,
  PORT_NAMES,
  type Role,
  say,
  type SettledFirewall,
} from '@drover/protocol'
import { clusterPorts, nodePortRange, type Opening } from './cluster-ports.ts'

type Firewall = NonNullable<ClusterSpec['firewall']>
type Exposed = Firewall['expose'][number]

const isHere = (on: Exposed['on'], role: Role): boolean => on === 'all' || on === `${role}s`

const exposedBy = ({ ports, proto, to }: Exposed): readonly Opening[] => {
  const names = ports.filter((port) => Object.hasOwn(PORT_NAMES, port))
  const why = names.length === 0 ? say('port.spec') : say('port.named', { names: names.join(', ') })
  const all = ports.flatMap((port) => opensOf(port, proto))
  return (['tcp', 'udp'] as const).flatMap((one) => {
    const mine = all.filter((opened) => opened.proto === one).flatMap((opened) => opened.ports)
    return mine.length === 0 ? [] : [{ from: to, proto: one, ports: mine, why }]
  })
}

const nodePorts = (spec: ClusterSpec, { nodePorts: from }: Firewall): readonly Opening[] =>
  from === 'none'
    ? []
    : (['tcp', 'udp'] as const).map((proto) => ({
        from,
        proto,
        ports: [nodePortRange(spec)],
        why: say('port.node-ports'),
      }))

/**
 * Returns all ports that the spec opens on hosts with this role, with their purpose. Without a firewall,
 * returns the ports that the cluster needs.
 */
export const openingsOf = (spec: ClusterSpec, role: Role): readonly Opening[] => {
  const { firewall } = spec
  if (firewall === undefined) return clusterPorts(spec, role)
  return [
    { from: 'admins', proto: 'tcp', ports: firewall.ssh, why: say('port.ssh') },
    ...clusterPorts(spec, role),
    ...nodePorts(spec, firewall),
    ...firewall.expose.filter(({ on }) => isHere(on, role)).flatMap(exposedBy),
  ]
}

const coordinatorOpenings = (port: number, host: string): readonly Opening[] =>
  (['nodes', 'admins'] as const).map((from) => ({
    from,
    proto: 'tcp',
    ports: [port],
    why: say('port.coordinator', { host }),
  }))

/** Returns the extra ports open on one host: those of a coordinator that runs there and of the nodes' VPN. */
export const hostOpenings = (
  { coordinator, vpnPort }: SettledFirewall['hosts'][HostId],
  host: string,
): readonly Opening[] => [
  ...(coordinator === null ? [] : coordinatorOpenings(coordinator, host)),
  ...(vpnPort === undefined
    ? []
    : [{ from: 'anyone' as const, proto: 'udp' as const, ports: [vpnPort], why: say('port.vpn') }]),
]
