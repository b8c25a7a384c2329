import { inBinFolder } from '@drover/protocol/systems'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { FleetState } from './fleet-state.ts'
import { clusterOfHost } from './queries.ts'

/**
 * Returns the cluster that has given a host up as permanently lost, or undefined. A restore onto another host
 * drops the old server without a record, but that server still claims the cluster's earlier data.
 */
export const replacedInOf = (state: FleetState, { id, facts }: HostRow): ClusterRow | undefined => {
  const claim = facts?.value.facts.claim ?? { cluster: '', incarnation: Infinity }
  const cluster = clusterOfHost(state, id) ?? state.clusters.get(claim.cluster)
  if (cluster === undefined) return undefined
  const { lost = {}, roles, incarnation } = cluster.resolved
  const isDropped = !Object.hasOwn(roles, id) && claim.incarnation < incarnation
  return isDropped || Object.hasOwn(lost, id) ? cluster : undefined
}

/** True for a replaced host that hasn't come back. */
export const isGivenUp = (state: FleetState, host: HostRow): boolean =>
  state.live.get(host.id)?.online !== true && replacedInOf(state, host) !== undefined

/** Returns the hosts outside any cluster whose own record still names this one. */
export const formerMembersOf = (state: FleetState, { name }: ClusterRow): readonly HostRow[] =>
  state.hosts.where('claim', name).filter(({ id }) => clusterOfHost(state, id) === null)

/** Returns where a host has one of k3s's scripts. */
export const scriptOn = ({ inventory }: HostRow, path: string): string => {
  const folder = inventory.sections.state?.traits?.binFolder
  return folder === undefined ? path : inBinFolder(path, folder)
}
