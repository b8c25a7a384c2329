import {
  type AllowRule,
  API_PORT,
  type ClusterSpec,
  createMessage,
  datastoreOf,
  ETCD_PORTS,
  firewallOf,
  type HostId,
  type Message,
  NAMED_PORTS,
  type ResolvedFirewall,
  resolvePortEntry,
  type Role,
} from '@drover/protocol'
import { type FirewallSpec, k3sOptionsFor, knownAddon, otherCniOf, podNetworkOf } from '@drover/protocol/spec'

/** Ports that the firewall allows, with their purpose. */
export type PortOpening = AllowRule & {
  readonly why: Message
  readonly isPodNetwork?: true
  /** Only some modes of the CNI use these ports, so it isn't a fault if they are blocked elsewhere. */
  readonly isOptional?: true
}

const KUBELET_PORT = 10_250
/** The peer discovery port of k3s's embedded registry mirror. */
const REGISTRY_PORT = 5_001

/** The ports that etcd members use to reach each other. */
const etcdPorts = (spec: ClusterSpec, role: Role): readonly number[] =>
  role === 'server' && datastoreOf(spec) === 'etcd' ? [ETCD_PORTS.client, ETCD_PORTS.peer] : []

const toNodes = (proto: AllowRule['proto'], ports: readonly number[], why: Message): readonly PortOpening[] =>
  ports.length === 0 ? [] : [{ from: 'nodes', proto, ports: [...ports], why }]

const addonPorts = (spec: ClusterSpec): readonly PortOpening[] =>
  (spec.addons ?? []).flatMap((addon) =>
    (['tcp', 'udp'] as const).flatMap((proto) => {
      const ports = knownAddon(addon)?.ports ?? []
      const mine = ports.flatMap((one) => (one.proto === proto ? [one.port] : []))
      return toNodes(proto, mine, createMessage('port.addon', { addon: addon.name }))
    }),
  )

const cniPorts = (spec: ClusterSpec): readonly PortOpening[] => {
  const { title: cni = '', ports: all = [] } = otherCniOf(spec)?.known ?? {}
  return all.map(({ use, proto, ports }) => ({
    from: 'nodes',
    proto,
    ports: [...ports],
    why: createMessage('port.cni', { cni, use }),
    isOptional: true,
  }))
}

/**
 * Returns the ports between nodes from k3s's table of inbound rules: etcd and the API on servers, the kubelet
 * and pod network everywhere, and add-on ports. With the embedded registry, every node also needs 5001 and
 * 6443 on every node.
 */
export const clusterPorts = (spec: ClusterSpec, role: Role): readonly PortOpening[] => {
  const options = k3sOptionsFor(spec, 'server')
  const registry = options['embedded-registry'] === true
  const { backend, ports: overlay } = podNetworkOf(spec)
  const etcd = etcdPorts(spec, role)
  return [
    ...(etcd.length > 0
      ? [
          {
            from: 'servers' as const,
            proto: 'tcp' as const,
            ports: [...etcd],
            why: createMessage('port.etcd'),
          },
        ]
      : []),
    ...toNodes('tcp', role === 'server' || registry ? [API_PORT] : [], createMessage('port.api')),
    ...toNodes('tcp', [KUBELET_PORT], createMessage('port.kubelet')),
    ...toNodes('udp', overlay, createMessage('port.overlay', { backend })).map((opening) => ({
      ...opening,
      isPodNetwork: true as const,
    })),
    ...cniPorts(spec),
    ...toNodes('tcp', registry ? [REGISTRY_PORT] : [], createMessage('port.registry')),
    ...addonPorts(spec),
  ]
}

/** Returns the NodePort range that the API server is configured with. */
const nodePortRange = (spec: ClusterSpec): string =>
  String(k3sOptionsFor(spec, 'server')['service-node-port-range'] ?? '30000-32767')

/** Returns the cluster's own TCP ports that must stay open on a host with this role. */
export const essentialTcpPorts = (spec: ClusterSpec, role: Role): readonly number[] =>
  role === 'server' ? [...etcdPorts(spec, role), API_PORT, KUBELET_PORT] : [KUBELET_PORT]

type ExposeRule = FirewallSpec['expose'][number]

const appliesToRole = (on: ExposeRule['on'], role: Role): boolean => on === 'all' || on === `${role}s`

const purposeOf = ({ ports, byDefault }: ExposeRule): Message => {
  if (byDefault === true) return createMessage('port.default')
  const names = ports.filter((port) => Object.hasOwn(NAMED_PORTS, port))
  return names.length === 0
    ? createMessage('port.spec')
    : createMessage('port.named', { names: names.join(', ') })
}

const exposedBy = (rule: ExposeRule): readonly PortOpening[] => {
  const { ports, proto, to } = rule
  const why = purposeOf(rule)
  const all = ports.flatMap((port) => resolvePortEntry(port, proto))
  return (['tcp', 'udp'] as const).flatMap((one) => {
    const mine = all.filter((opened) => opened.proto === one).flatMap((opened) => opened.ports)
    return mine.length === 0 ? [] : [{ from: to, proto: one, ports: mine, why }]
  })
}

const nodePorts = (spec: ClusterSpec, { nodePorts: from }: FirewallSpec): readonly PortOpening[] =>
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
  const firewall = firewallOf(spec)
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
