import { type Candidate, PlacedPodSchema, PlacementNodeSchema } from '../../core/kubernetes/placement.ts'
import { isLive } from '../../core/kubernetes/workload-pods.ts'
import type { HostReader } from '../host.ts'
import { createClusterApi } from './addons/cluster-api.ts'
import { runningPodsQuery } from './workload-pods.ts'

/** Lists all Nodes with their live pods. */
export const readCandidates = async (host: HostReader): Promise<readonly Candidate[]> => {
  const api = createClusterApi(host)
  const nodes = await api.list('/api/v1/nodes', PlacementNodeSchema)
  const pods = await api.list(`/api/v1/pods?${runningPodsQuery()}`, PlacedPodSchema)
  const byNode = Map.groupBy(pods.filter(isLive), ({ spec }) => spec.nodeName)
  return nodes.map((node) => ({ node, pods: byNode.get(node.metadata.name) ?? [] }))
}
