import { onlineServersOf } from '../../backups/drills/servers.ts'
import { requireDeclaringServers } from '../../core/health/declare-off.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { reportedIncarnationOf } from '../../hosts/orders/host-incarnation.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { servedIncarnationOf } from '../../fleet/state/served-data.ts'
import { oldServersErrorOf } from '../../hosts/queries/inspect-cluster.ts'

/**
 * Returns the servers that can change a Node's taint, and the params that name their cluster. Throws if there
 * is none. A server that a restore has left behind doesn't count.
 */
export const requireServers = (state: FleetState, cluster: ClusterRow) => {
  const error = oldServersErrorOf(state, cluster)
  if (error !== null) throw error
  const incarnation = servedIncarnationOf(state, cluster)
  const online = onlineServersOf(state, cluster).map(({ id, name, facts }) => ({
    id,
    name,
    isApiUp:
      facts?.value.cluster?.ready === true && reportedIncarnationOf(state, cluster.name, id) === incarnation,
  }))
  return {
    servers: requireDeclaringServers(cluster.name, online),
    claim: { cluster: cluster.spec.cluster, incarnation },
  }
}
