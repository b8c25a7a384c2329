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

/** Ports that are let in, and what for. */
export type Opening = Admit & { readonly why: Said }

const KUBELET = 10_250
const API = 6_443
/** The peers of k3s's own registry find each other here (k3s docs, embedded registry mirror). */
const REGISTRY = 5_001

/** Ports by which etcd's members reach each other. */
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
 * What k3s's own table of inbound rules opens between nodes: etcd and the API on servers, the kubelet and the
 * pod network on all, and what add-ons need. With the embedded registry every node reaches 5001 and 6443 of
 * every node.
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

/** The ports of Services of type NodePort, as the API server is told them. */
export const nodePortRange = (spec: ClusterSpec): string =>
  String(optionsFor(spec, 'server')['service-node-port-range'] ?? '30000-32767')

/** TCP ports of the cluster itself that must stay open on a host of a role. */
export const ownTcpPorts = (spec: ClusterSpec, role: Role): readonly number[] =>
  role === 'server' ? [...etcdPorts(spec, role), API, KUBELET] : [KUBELET]
