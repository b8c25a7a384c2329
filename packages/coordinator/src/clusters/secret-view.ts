import type { SecretResponse } from '@drover/protocol/secrets'
import { type SecretUse, secretUsesOf } from '@drover/protocol/spec'
import type { FleetState } from '../fleet/state/fleet-state.ts'
import type { StoredSecret } from '../store/cluster-secrets.ts'

type Clusters = Pick<FleetState, 'clusters'>

/** The parts of a cluster's approved spec that refer to a secret. */
export const approvedUsesOf = (
  { clusters }: Clusters,
  { cluster, name }: { readonly cluster: string; readonly name: string },
): readonly SecretUse[] => {
  const spec = clusters.get(cluster)?.spec
  return spec === undefined ? [] : secretUsesOf(spec).filter((use) => use.name === name)
}

export const secretView = (state: Clusters, secret: Omit<StoredSecret, 'bytes'>): SecretResponse => {
  const { cluster, name, revision, setAt } = secret
  const approved = new Map(Object.entries(state.clusters.get(cluster)?.resolved.secrets ?? {}))
  return {
    cluster,
    name,
    revision,
    approvedRevision: approved.get(name) ?? null,
    setAt,
    usedBy: approvedUsesOf(state, secret).map(({ by }) => by),
    clusterExists: state.clusters.has(cluster),
  }
}

/** Shows the newest revision of each secret. `stored` has the newest revisions first. */
export const secretListView = (state: Clusters, stored: readonly StoredSecret[]): SecretResponse[] =>
  [...new Map(stored.toReversed().map((one) => [`${one.cluster} ${one.name}`, one]))]
    .toSorted(([a], [b]) => a.localeCompare(b))
    .map(([, secret]) => secretView(state, secret))
