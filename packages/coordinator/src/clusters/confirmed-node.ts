import type { HostView } from '@drover/protocol'
import type { ClusterRow } from '../store/clusters.ts'
import type { HostRow } from '../store/hosts.ts'
import { etcdReportsOf, isReachableByEtcdPeers } from '../fleet/state/etcd-reports.ts'
import type { FleetState } from '../fleet/state/fleet-state.ts'
import { isHostOnline, serverHostsOf } from '../fleet/state/queries.ts'
import { type ObservedCluster, observedClusterOf } from '../fleet/state/observed-cluster.ts'

/**
 * A dead host's Node stays Ready for up to this long: 50 s of grace, which start again if the host also ran
 * the leading controller manager.
 */
const KUBERNETES_NOTICES_MS = 90_000

/** Returns the state of a member's Node, or undefined if that isn't known. */
export type NodeLookup = (host: HostRow) => HostView['external']['node']

/** Returns when an online server of the cluster last reported, or null if none is online. */
export const newestServerReportAt = (
  state: FleetState,
  { resolved: { roles } }: ClusterRow,
): number | null => {
  const times = serverHostsOf(state, roles)
    .filter((host) => isHostOnline(state, host))
    .flatMap(({ facts }) => facts?.seenAt ?? [])
  return times.length === 0 ? null : Math.max(...times)
}

/**
 * Returns a lookup of each member's Node state that omits states that may be stale. While no server is
 * online, all states are omitted. For a disconnected host, Ready is omitted until Kubernetes has had time to
 * notice the loss, unless etcd peers still reach the host.
 */
export const confirmedNodeLookup = (
  state: FleetState,
  cluster: ClusterRow,
  { nodeOf }: ObservedCluster,
): NodeLookup => {
  const reportedAt = newestServerReportAt(state, cluster)
  if (reportedAt === null) return () => undefined
  const isReachedByEtcd = ({ facts }: HostRow): boolean => {
    const id = facts?.value.facts.etcd?.id
    return id !== undefined && isReachableByEtcdPeers(etcdReportsOf(state, cluster, reportedAt), id) === true
  }
  return (host) => {
    const node = nodeOf(host)
    if (isHostOnline(state, host) || node === 'notReady' || node === 'absent') return node
    return reportedAt - (host.lastSeen ?? 0) >= KUBERNETES_NOTICES_MS || isReachedByEtcd(host)
      ? node
      : undefined
  }
}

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
