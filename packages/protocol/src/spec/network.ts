import { familyOf, splitCommaList } from '../net/cidr.ts'
import type { ClusterSpec } from '../resources/cluster-spec.ts'
import { k3sOptionsFor } from './options/options.ts'

type HostSettings = NonNullable<ClusterSpec['nodes']>[string]

/** A host's entry under `nodes`, which is empty if it has none. */
export const hostSettingsOf = ({ nodes = {} }: Pick<ClusterSpec, 'nodes'>, host: string): HostSettings =>
  (Object.hasOwn(nodes, host) ? nodes[host] : undefined) ?? {}

/** The cluster's IP families, the primary one first. */
export const ipFamiliesOf = ({ network }: Pick<ClusterSpec, 'network'>): readonly (4 | 6)[] =>
  splitCommaList(network.pods).map(familyOf)

/** The addresses in the value of a k3s option such as `node-external-ip`. */
export const addressesIn = (value: unknown): string[] =>
  [value].flat().flatMap((item) => (typeof item === 'string' ? splitCommaList(item) : []))

/** The prefix length of the pod range that each Node gets. */
export const nodePrefixOf = (spec: ClusterSpec, family: 4 | 6): number => {
  const pattern = new RegExp(`^-*node-cidr-mask-size(?:-ipv${String(family)})?=(\\d{1,3})$`)
  const args = [k3sOptionsFor(spec, 'server')['kube-controller-manager-arg'] ?? []].flat()
  const given = args.flatMap((arg) => pattern.exec(String(arg))?.[1] ?? []).at(-1)
  return Number(given ?? (family === 4 ? 24 : 64))
}

/** How pods on different hosts reach each other. */
type PodNetwork = {
  readonly backend: string
  /** The UDP ports that carry pod traffic. Empty if packets aren't encapsulated. */
  readonly ports: readonly number[]
  /** The bytes that flannel subtracts from the node interface's MTU for pods. */
  readonly overhead: number
  /** The kernel modules that the backend needs. */
  readonly modules: readonly string[]
}

/** Flannel has a WireGuard interface for each IP family. */
export const WIREGUARD_PORTS = { 4: 51_820, 6: 51_821 } as const

const BACKENDS: Readonly<Record<string, Omit<PodNetwork, 'backend'>>> = {
  vxlan: { ports: [8_472], overhead: 50, modules: ['vxlan'] },
  'wireguard-native': { ports: Object.values(WIREGUARD_PORTS), overhead: 80, modules: ['wireguard'] },
}

/** Returns the flannel backend that a spec names, in `network` or as an option. */
export const namedBackendOf = (spec: ClusterSpec): string | undefined =>
  k3sOptionsFor(spec, 'server')['flannel-backend']?.toString()

/** Returns a spec's pod network, with the ports from k3s's documented inbound rules. */
export const podNetworkOf = (spec: ClusterSpec): PodNetwork => {
  const backend = namedBackendOf(spec) ?? 'vxlan'
  return { backend, ...(BACKENDS[backend] ?? { ports: [], overhead: 0, modules: [] }) }
}
