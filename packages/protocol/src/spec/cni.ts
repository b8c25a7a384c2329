import type { Json } from '../base/json.ts'
import type { AddonSpec } from '../resources/addon-spec.ts'
import type { ClusterSpec } from '../resources/cluster-spec.ts'
import { podNetworkOf } from './network.ts'

/**
 * A CNI that Drover recognises, with the default ports and protocols that any of its modes uses between
 * nodes.
 */
type KnownCni = {
  readonly title: string
  /** Matches the name of its add-on or chart. */
  readonly name: RegExp
  /** Matches a manifest that installs it, as a HelmChart or by its image. */
  readonly manifest: RegExp
  readonly ports: readonly {
    readonly use: string
    readonly proto: 'tcp' | 'udp'
    readonly ports: readonly number[]
  }[]
  /** The ports of its unencrypted tunnels, through which anyone could send packets to pods. */
  readonly tunnelPorts: readonly number[]
  readonly protocols: readonly ('esp' | 'ipip')[]
}

const KNOWN_CNIS = {
  cilium: {
    title: 'Cilium',
    name: /(?:^|\/)cilium$/,
    manifest: /\bchart: *["']?(?:\S*\/)?cilium(?![\w/-])|\bimage: *["']?\S*cilium\/cilium[:@]/,
    ports: [
      { use: 'VXLAN, Geneve', proto: 'udp', ports: [6_081, 8_472] },
      { use: 'WireGuard', proto: 'udp', ports: [51_871] },
      { use: 'health', proto: 'tcp', ports: [4_240] },
      { use: 'Hubble', proto: 'tcp', ports: [4_244] },
      { use: 'mutual authentication', proto: 'tcp', ports: [4_250] },
    ],
    tunnelPorts: [6_081, 8_472],
    protocols: ['esp'],
  },
  calico: {
    title: 'Calico',
    name: /(?:^|\/)(?:calico|tigera-operator)$/,
    manifest:
      /\bchart: *["']?(?:\S*\/)?tigera-operator(?![\w/-])|\bimage: *["']?\S*(?:calico\/node|tigera\/operator)[:@]/,
    ports: [
      { use: 'VXLAN', proto: 'udp', ports: [4_789] },
      { use: 'WireGuard', proto: 'udp', ports: [51_820, 51_821] },
      { use: 'BGP', proto: 'tcp', ports: [179] },
      { use: 'Typha', proto: 'tcp', ports: [5_473] },
    ],
    tunnelPorts: [4_789],
    protocols: ['ipip'],
  },
} as const satisfies Readonly<Record<string, KnownCni>>

type KnownCniName = keyof typeof KNOWN_CNIS

/** The CNI of a cluster that runs without flannel. */
export type OtherCni = {
  /** Undefined if the spec neither names the CNI nor has a CNI add-on that Drover recognises. */
  readonly name: KnownCniName | 'other' | undefined
  readonly known: KnownCni | undefined
  /** The add-on that installs it, if Drover recognises one. */
  readonly addon: AddonSpec | undefined
}

const installs = ({ name, chart = '', manifest = '' }: AddonSpec, cni: KnownCni): boolean =>
  cni.name.test(name) || cni.name.test(chart) || cni.manifest.test(manifest)

/** Returns the known CNIs that the spec's add-ons install. */
export const cniAddonsOf = ({
  addons = [],
}: ClusterSpec): readonly { readonly name: KnownCniName; readonly addon: AddonSpec }[] =>
  (Object.keys(KNOWN_CNIS) as KnownCniName[]).flatMap((name) =>
    addons.filter((addon) => installs(addon, KNOWN_CNIS[name])).map((addon) => ({ name, addon })),
  )

const findOtherCni = (spec: ClusterSpec): OtherCni | null => {
  if (podNetworkOf(spec).backend !== 'none') return null
  const found = cniAddonsOf(spec)
  const name = spec.network.cni ?? found[0]?.name
  return {
    name,
    known: name === undefined || name === 'other' ? undefined : KNOWN_CNIS[name],
    addon: found.find((one) => one.name === name)?.addon,
  }
}

/** Cached because every planner pass looks up the CNI, and the lookup searches all manifests. */
const CACHE = new WeakMap<ClusterSpec, OtherCni | null>()

/** Returns the CNI that replaces flannel, or null if the cluster runs flannel. */
export const otherCniOf = (spec: ClusterSpec): OtherCni | null =>
  CACHE.getOrInsertComputed(spec, findOtherCni)

/** Reads one of an add-on's Helm values by its dotted path. */
export const helmValueAt = ({ values }: AddonSpec, path: string): Json | undefined =>
  path
    .split('.')
    .reduce<Json | undefined>((at, key) => (at as Record<string, Json> | null | undefined)?.[key], values)
