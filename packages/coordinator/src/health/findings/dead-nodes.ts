import { type Finding, createMessage } from '@drover/protocol'
import type { ClusterRow } from '../../store/clusters.ts'
import { nodesWithoutHost } from '../../fleet/state/hostless-nodes.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

/** The finding lists at most this many Nodes. The rest appear once those are deleted. */
const MAX_LISTED_NODES = 10

/**
 * Reports Nodes that aren't Ready and belong to no host. Kubernetes keeps them, and their pods, until the
 * operator deletes them.
 */
export const findDeadNodes = (state: FleetState, cluster: ClusterRow): readonly Finding[] => {
  const dead = nodesWithoutHost(state, cluster).filter(({ ready }) => !ready)
  if (dead.length === 0) return []
  const nodes = dead.slice(0, MAX_LISTED_NODES).map(({ name }) => name)
  return [
    {
      level: 'note',
      said: createMessage('finding.dead-nodes', { cluster: cluster.name, nodes: nodes.join(' ') }),
      on: [],
    },
  ]
}
