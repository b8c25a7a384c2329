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
 * Returns the highest revision of a secret in the files of the cluster's hosts and of free hosts, or 0. After
 * a restore of the coordinator, hosts can have a higher revision than the database. A new value that reused
 * such a revision would never reach those hosts.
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
