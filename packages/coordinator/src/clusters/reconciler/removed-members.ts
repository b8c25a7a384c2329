import { compareNames, createMessage, type Finding } from '@drover/protocol'
import { finding } from '../../core/planner/finding.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { serverIdsIn } from '../../fleet/state/queries.ts'
import { idsOf } from '../../core/planner/cluster-state/names.ts'

/** Returns a cluster's members that were removed after the backup that the database is from. */
export const removedMembersOf = (
  { recovery, hosts }: FleetState,
  { resolved }: ClusterRow,
): readonly HostRow[] =>
  [...recovery.removedMembers]
    .filter((id) => Object.hasOwn(resolved.roles, id))
    .flatMap((id) => hosts.get(id) ?? [])
    .toSorted((a, b) => compareNames(a.name, b.name))

/**
 * Returns findings for the members that {@link removedMembersOf} lists. If all servers were removed, there is
 * a single finding instead, because no cluster is left to apply a spec to.
 */
export const findRemovedMembers = (state: FleetState, cluster: ClusterRow): readonly Finding[] => {
  const removed = removedMembersOf(state, cluster)
  if (removed.length === 0) return []
  const hasServer = serverIdsIn(cluster.resolved.roles).some((id) => !state.recovery.removedMembers.has(id))
  if (hasServer)
    return removed.map(({ id, name: host }) =>
      finding('asks', createMessage('finding.member-removed', { host, cluster: cluster.name }), [id]),
    )
  const args = { cluster: cluster.name, names: removed.map(({ name }) => name).join(' ') }
  return [finding('asks', createMessage('finding.servers-removed', args), idsOf(removed))]
}
