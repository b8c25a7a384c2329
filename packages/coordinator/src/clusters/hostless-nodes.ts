import { compareNames, type ObservedNode } from '@drover/protocol'
import type { ClusterRow } from '../store/clusters.ts'
import { nodeNameOfHost } from '../fleet/state/host-name.ts'
import { observedClusterOf } from '../fleet/state/observed-cluster.ts'
import { memberHostsOf } from '../fleet/state/queries.ts'
import type { FleetState } from '../fleet/state/fleet-state.ts'

/**
 * Returns the Kubernetes Nodes that match none of a cluster's hosts, sorted by name. Their machines are gone
 * or were added outside Drover.
 */
export const nodesWithoutHost = (state: FleetState, cluster: ClusterRow): readonly ObservedNode[] => {
  const hosts = new Set(
    memberHostsOf(state, cluster.resolved.roles).map((host) => nodeNameOfHost(cluster.resolved, host)),
  )
  return Object.values(observedClusterOf(state, cluster).nodes)
    .filter(({ name }) => !hosts.has(name))
    .toSorted((a, b) => compareNames(a.name, b.name))
}

/**
 * Returns the names of the etcd server Nodes that match no Drover host. They matter because k3s waits for
 * them before it rotates encryption keys.
 */
export const serverNodesWithoutHost = (state: FleetState, cluster: ClusterRow): readonly string[] =>
  nodesWithoutHost(state, cluster)
    .filter(({ etcdIsVoter }) => etcdIsVoter !== undefined)
    .map(({ name }) => name)
