import type { AddonSpec } from '../resources/addon-spec.ts'
import type { ClusterSpec } from '../resources/cluster-spec.ts'

/** The metadata of a built-in add-on that is needed before its files are rendered. */
type KnownAddon = {
  /** The spec fields that only this add-on accepts. */
  readonly fields: readonly (keyof AddonSpec)[]
  /** The k3s components that this add-on replaces. */
  readonly disables: readonly string[]
  /** The ports that this add-on uses between nodes. */
  readonly ports: readonly { readonly proto: 'tcp' | 'udp'; readonly port: number }[]
}

const gossip = (['tcp', 'udp'] as const).map((proto) => ({ proto, port: 7_946 }))

/** The built-in add-ons. Each has its chart in the protocol package and its renderer in `planner/addons`. */
export const KNOWN_ADDONS: Readonly<Record<string, KnownAddon>> = {
  metallb: { fields: ['pool'], disables: ['servicelb'], ports: gossip },
  longhorn: { fields: [], disables: [], ports: [] },
  'cert-manager': { fields: ['email'], disables: [], ports: [] },
  traefik: { fields: [], disables: ['traefik'], ports: [] },
  monitoring: { fields: [], disables: [], ports: [{ proto: 'tcp', port: 9_100 }] },
}

/** Returns a built-in add-on's metadata, or undefined for any other add-on. */
export const knownAddon = ({ name }: Pick<AddonSpec, 'name'>): KnownAddon | undefined =>
  Object.hasOwn(KNOWN_ADDONS, name) ? KNOWN_ADDONS[name] : undefined

const builtInAddonsOf = ({ addons = [] }: Pick<ClusterSpec, 'addons'>): readonly KnownAddon[] =>
  addons.flatMap((addon) => knownAddon(addon) ?? [])

/** Returns the k3s components that a spec's add-ons replace. */
export const componentsReplacedByAddons = (spec: Pick<ClusterSpec, 'addons'>): readonly string[] =>
  builtInAddonsOf(spec).flatMap(({ disables }) => disables)

/** Returns the add-ons that are installed before Nodes are Ready, such as a CNI. */
export const bootstrapAddonsOf = ({ addons = [] }: Pick<ClusterSpec, 'addons'>): readonly AddonSpec[] =>
  addons.filter(({ bootstrap }) => bootstrap === true)

/** Returns the add-ons that Drover installs. For the others, it only prepares the hosts. */
export const managedAddonsOf = ({ addons = [] }: Pick<ClusterSpec, 'addons'>): readonly AddonSpec[] =>
  addons.filter(({ managed }) => managed !== false)
