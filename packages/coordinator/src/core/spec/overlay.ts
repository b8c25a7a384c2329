import { type ClusterSpec } from '@drover/protocol'
import { optionsFor } from './options.ts'

/** How pods of different hosts reach each other. */
export type Overlay = {
  /** Flannel's name for it. */
  readonly backend: string
  /** The UDP ports that carry it; none where packets travel as they are. */
  readonly ports: readonly number[]
  /** Bytes that flannel takes off the MTU of the node interface for pods. */
  readonly overhead: number
  /** What the kernel needs for it. */
  readonly modules: readonly string[]
}

const BACKENDS: Readonly<Record<string, Omit<Overlay, 'backend'>>> = {
  vxlan: { ports: [8_472], overhead: 50, modules: ['vxlan'] },
  'wireguard-native': { ports: [51_820, 51_821], overhead: 80, modules: ['wireguard'] },
}

/** The pod network of a spec (k3s docs, inbound rules). */
export const overlayOf = (spec: ClusterSpec): Overlay => {
  const backend = String(optionsFor(spec, 'server')['flannel-backend'] ?? 'vxlan')
  return { backend, ...(BACKENDS[backend] ?? { ports: [], overhead: 0, modules: [] }) }
}

/** Where a spec says which one it has. */
export const backendPath = ({ network, serverOptions }: ClusterSpec): readonly string[] => {
  if (network.flannel !== undefined) return ['network', 'flannel']
  return [Object.hasOwn(serverOptions, 'flannel-backend') ? 'serverOptions' : 'options', 'flannel-backend']
}
