import type { ClusterSpec } from '../resources/cluster-spec.ts'
import { k3sOptionsFor } from './options/options.ts'

/** How pods on different hosts reach each other. */
export type PodNetwork = {
  readonly backend: string
  /** The UDP ports that carry pod traffic. Empty if packets aren't encapsulated. */
  readonly ports: readonly number[]
  /** The bytes that flannel subtracts from the node interface's MTU for pods. */
  readonly overhead: number
  /** The kernel modules that the backend needs. */
  readonly modules: readonly string[]
}

const BACKENDS: Readonly<Record<string, Omit<PodNetwork, 'backend'>>> = {
  vxlan: { ports: [8_472], overhead: 50, modules: ['vxlan'] },
  'wireguard-native': { ports: [51_820, 51_821], overhead: 80, modules: ['wireguard'] },
}

/** Returns a spec's pod network, with the ports from k3s's documented inbound rules. */
export const podNetworkOf = (spec: ClusterSpec): PodNetwork => {
  const backend = String(k3sOptionsFor(spec, 'server')['flannel-backend'] ?? 'vxlan')
  return { backend, ...(BACKENDS[backend] ?? { ports: [], overhead: 0, modules: [] }) }
}
