import { familyOf, splitCommaList } from '../net/comma-list.ts'
import type { ClusterSpec } from '../resources/cluster-spec.ts'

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
