import {
  type ClusterSpec,
  type HostId,
  resolvePortEntry,
  NAMED_PORTS,
  type Role,
  createMessage,
  type ResolvedFirewall,
} from '@drover/protocol'
import { clusterPorts, nodePortRange, type PortOpening } from './cluster-ports.ts'

type Firewall = NonNullable<ClusterSpec['firewall']>
type Exposed = Firewall['expose'][number]

const appliesToRole = (on: Exposed['on'], role: Role): boolean => on === 'all' || on === `${role}s`

const exposedBy = ({ ports, proto, to }: Exposed): readonly PortOpening[] => {
  const names = ports.filter((port) => Object.hasOwn(NAMED_PORTS, port))
  const why =
    names.length === 0 ? createMessage('port.spec') : createMessage('port.named', { names: names.join(', ') })
  const all = ports.flatMap((port) => resolvePortEntry(port, proto))
  return (['tcp', 'udp'] as const).flatMap((one) => {
    const mine = all.filter((opened) => opened.proto === one).flatMap((opened) => opened.ports)
    return mine.length === 0 ? [] : [{ from: to, proto: one, ports: mine, why }]
  })
}

const nodePorts = (spec: ClusterSpec, { nodePorts: from }: Firewall): readonly PortOpening[] =>
  from === 'none'
    ? []
    : (['tcp', 'udp'] as const).map((proto) => ({
        from,
        proto,
        ports: [nodePortRange(spec)],
        why: createMessage('port.node-ports'),
      }))

/**
 * Returns all ports that the spec opens on hosts with this role, with their purpose. Without a firewall,
 * returns the ports that the cluster needs.
 */
export const portOpeningsOf = (spec: ClusterSpec, role: Role): readonly PortOpening[] => {
  const { firewall } = spec
  if (firewall === undefined) return clusterPorts(spec, role)
  return [
    { from: 'admins', proto: 'tcp', ports: firewall.ssh, why: createMessage('port.ssh') },
    ...clusterPorts(spec, role),
    ...nodePorts(spec, firewall),
    ...firewall.expose.filter(({ on }) => appliesToRole(on, role)).flatMap(exposedBy),
  ]
}

const coordinatorOpenings = (port: number, host: string): readonly PortOpening[] =>
  (['nodes', 'admins'] as const).map((from) => ({
    from,
    proto: 'tcp',
    ports: [port],
    why: createMessage('port.coordinator', { host }),
  }))

/** Returns the extra ports open on one host: those of a coordinator that runs there and of the nodes' VPN. */
export const hostPortOpenings = (
  { coordinator, vpnPort }: ResolvedFirewall['hosts'][HostId],
  host: string,
): readonly PortOpening[] => [
  ...(coordinator === null ? [] : coordinatorOpenings(coordinator, host)),
  ...(vpnPort === undefined
    ? []
    : [{ from: 'anyone' as const, proto: 'udp' as const, ports: [vpnPort], why: createMessage('port.vpn') }]),
]
