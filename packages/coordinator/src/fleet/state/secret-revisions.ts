import type { HostFacts, Plan } from '@drover/protocol'
import { templateOfOwner } from '../../store/cluster-secrets.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { clusterOfHost, memberHostsOf } from './queries.ts'
import type { FleetState } from './fleet-state.ts'

export const revisionsIn = ({
  manifests,
  config,
}: Pick<HostFacts, 'manifests' | 'config'>): readonly (readonly [string, number])[] =>
  [...Object.values(manifests), ...Object.values(config?.files ?? {})].flatMap(({ secrets = {} }) =>
    Object.entries(secrets),
  )

const mayHaveSecretsOf = (cluster: ClusterRow | null, owner: string): boolean =>
  cluster === null || cluster.name === owner || cluster.resolved.template?.name === templateOfOwner(owner)

/**
 * The highest revision of a secret that a host of the cluster, or a free one, has in its files; 0 if none.
 * After a restore of the coordinator, hosts can be ahead of it. A new value with their revision would never
 * reach them.
 */
export const highestReportedRevision = (
  state: FleetState,
  { cluster, name }: { readonly cluster: string; readonly name: string },
): number =>
  [...state.hosts.values()]
    .filter(({ id }) => mayHaveSecretsOf(clusterOfHost(state, id), cluster))
    .flatMap(({ facts }) => (facts === null ? [] : revisionsIn(facts.value.facts)))
    .reduce((highest, [other, revision]) => (other === name ? Math.max(highest, revision) : highest), 0)

/** Returns the secrets of which a member has a newer value than the plan, as after a database restore. */
export const secretsRolledBackBy = (state: FleetState, { cluster, resolved }: Plan): readonly string[] => {
  if (resolved.secrets === undefined) return []
  const reported = memberHostsOf(state, resolved.roles)
    .flatMap(({ facts }) => (facts?.value.facts.claim?.cluster === cluster ? [facts.value.facts] : []))
    .flatMap(revisionsIn)
  return Object.entries(resolved.secrets)
    .filter(([name, planned]) => reported.some(([other, revision]) => other === name && revision > planned))
    .map(([name]) => name)
}
