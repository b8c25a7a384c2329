import { type Finding, say } from '@drover/protocol'
import type { ClusterRow } from '../store/clusters.ts'
import { hostlessNodes } from '../world/hostless-nodes.ts'
import type { World } from '../world/world.ts'

/** The finding lists at most this many Nodes. The rest appear once those are deleted. */
const MOST = 10

/**
 * Reports Nodes that aren't Ready and belong to no host. Kubernetes keeps them, and their pods, until the
 * operator deletes them.
 */
export const findDeadNodes = (world: World, cluster: ClusterRow): readonly Finding[] => {
  const dead = hostlessNodes(world, cluster).filter(({ ready }) => !ready)
  if (dead.length === 0) return []
  const nodes = dead.slice(0, MOST).map(({ name }) => name)
  return [
    {
      level: 'note',
      said: say('finding.dead-nodes', { cluster: cluster.name, nodes: nodes.join(' ') }),
      on: [],
    },
  ]
}
