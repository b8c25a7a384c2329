import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { isReachableByEtcdPeers, etcdReportsOf } from './etcd-reports.ts'
import { observedClusterOf } from './planner-view.ts'
import type { FleetState } from './fleet-state.ts'

/**
 * Returns how its cluster can tell that a host is alive, even if its Drover agent is unreachable: its Node is
 * Ready (`node`), or other members reach its etcd (`member`). Null if neither is true.
 */
export const livenessSeenByCluster = (
  state: FleetState,
  { cluster, host }: { readonly cluster: ClusterRow; readonly host: HostRow },
  now: number,
): 'node' | 'member' | null => {
  if (observedClusterOf(state, cluster).nodeOf(host) === 'ready') return 'node'
  const reports = etcdReportsOf(state, cluster, now)
  const own = reports.find((one) => one.host.id === host.id)
  return own !== undefined && isReachableByEtcdPeers(reports, own.etcd.id) === true ? 'member' : null
}
