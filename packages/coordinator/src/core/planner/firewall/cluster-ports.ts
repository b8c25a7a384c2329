import {
  type Admit,
  type ClusterSpec,
  datastoreOf,
  ETCD_PORTS,
  type Role,
  type Said,
  say,
} from '@drover/protocol'
import { knownAddon } from '../../spec/known-addons.ts'
import { optionsFor } from '../../spec/options.ts'
import { overlayOf } from '../../spec/overlay.ts'

/** Ports that the firewall allows, with their purpose. */
export type Opening = Admit & { readonly why: Said }

const KUBELET = 10_250
const API = 6_443
/** The peer discovery port of k3s's embedded registry mirror. */
const REGISTRY = 5_001

/** The ports that etcd members use to reach each other. */
const etcdPorts = (spec: ClusterSpec, role: Role): readonly number[] =>
  role === 'server' && datastoreOf(spec) === 'etcd' ? [ETCD_PORTS.client, ETCD_PORTS.peer] : []

const toNodes = (proto: Admit['proto'], ports: readonly number[], why: Said): readonly Opening[] =>
  ports.length === 0 ? [] : [{ from: 'nodes', proto, ports: [...ports], why }]

const addonPorts = (spec: ClusterSpec): readonly Opening[] =>
  (spec.addons ?? []).flatMap((addon) =>
    (['tcp', 'udp'] as const).flatMap((proto) => {
      const ports = knownAddon(addon)?.ports ?? []
      const mine = ports.flatMap((one) => (one.proto === proto ? [one.port] : []))
      return toNodes(proto, mine, say('port.addon', { addon: addon.name }))
    }),
  )

/**
 * Returns the ports between nodes from k3s's table of inbound rules: etcd and the API on servers, the kubelet
 * and pod network everywhere, and add-on ports. With the embedded registry, every node also needs 5001 and
 * 6443 on every node.
 */
export const clusterPorts = (spec: ClusterSpec, role: Role): readonly Opening[] => {
  const options = optionsFor(spec, 'server')
  const registry = options['embedded-registry'] === true
  const { backend, ports: overlay } = overlayOf(spec)
  const etcd = etcdPorts(spec, role)
  return [
    ...(etcd.length > 0
      ? [{ from: 'servers' as const, proto: 'tcp' as const, ports: [...etcd], why: say('port.etcd') }]
      : []),
    ...toNodes('tcp', role === 'server' || registry ? [API] : [], say('port.api')),
    ...toNodes('tcp', [KUBELET], say('port.kubelet')),
    ...toNodes('udp', overlay, say('port.overlay', { backend })),
    ...toNodes('tcp', registry ? [REGISTRY] : [], say('port.registry')),
    ...addonPorts(spec),
  ]
}

/** Returns the NodePort range that the API server is configured with. */
export const nodePortRange = (spec: ClusterSpec): string =>
  String(optionsFor(spec, 'server')['service-node-port-range'] ?? '30000-32767')

/** Returns the cluster's own TCP ports that must stay open on a host with this role. */
export const ownTcpPorts = (spec: ClusterSpec, role: Role): readonly number[] =>
  role === 'server' ? [...etcdPorts(spec, role), API, KUBELET] : [KUBELET]
