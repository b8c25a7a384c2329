// What the data that a cluster serves now has been through.
import type { SnapshotRestore } from '@drover/protocol'
import type { ClaimBinding } from '@drover/protocol/volumes'
import { restoresUpTo } from '../../core/backups/restore-history.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { FleetState } from './fleet-state.ts'
import { serverIdsIn } from './queries.ts'

type Cluster = Pick<ClusterRow, 'name' | 'resolved'>

/**
 * Returns the restore counter (incarnation) of the data that a cluster serves now. The counter in the
 * approved config can't be used, because it rises before the restore begins.
 */
export const servedIncarnationOf = ({ hosts }: FleetState, { name, resolved }: Cluster): number =>
  Math.max(
    ...serverIdsIn(resolved.roles).map((id) => {
      const claim = hosts.get(id)?.facts?.value.facts.claim
      return claim?.cluster === name ? claim.incarnation : 0
    }),
  )

/** Returns the restores that have happened. A server that is still to get its data has no incarnation. */
export const pastRestoresOf = (state: FleetState, cluster: Cluster): readonly SnapshotRestore[] => {
  const { resolved } = cluster
  if (resolved.restores === undefined) return []
  return restoresUpTo(resolved, servedIncarnationOf(state, cluster) || resolved.incarnation - 1)
}

/** Returns the claims that an unfinished restore has left on older volumes, with their present ones. */
export const outdatedClaimsOf = (state: FleetState, cluster: Cluster): readonly ClaimBinding[] =>
  pastRestoresOf(state, cluster).at(-1)?.bindings ?? []
