import { byName, type NodeSeen } from '@drover/protocol'
import type { ClusterRow } from '../store/clusters.ts'
import { seenByServers } from './view.ts'
import { membersOf, type World } from './world.ts'

/**
 * Returns the Kubernetes Nodes that match none of a cluster's hosts, sorted by name. Their machines are gone
 * or were added outside Drover.
 */
export const hostlessNodes = (world: World, cluster: ClusterRow): readonly NodeSeen[] => {
  const hosts = new Set(membersOf(world, cluster.settled.roles).map(({ name }) => name))
  return Object.values(seenByServers(world, cluster).nodes)
    .filter(({ name }) => !hosts.has(name))
    .toSorted((a, b) => byName(a.name, b.name))
}

/**
 * Returns the names of the hostless Nodes that are etcd servers. k3s waits for them before it rotates
 * encryption keys.
 */
export const hostlessServers = (world: World, cluster: ClusterRow): readonly string[] =>
  hostlessNodes(world, cluster)
    .filter(({ etcdIsVoter }) => etcdIsVoter !== undefined)
    .map(({ name }) => name)
