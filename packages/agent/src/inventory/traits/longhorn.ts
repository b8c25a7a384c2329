import type { HostTraits } from '@drover/protocol'
import { longhornVolumes } from '../../core/k3s/nodes/longhorn.ts'
import { readLonghornObjects } from '../../host/read/longhorn.ts'
import type { CollectorContext } from '../collector.ts'

const MAX = { groups: 64, nodes: 8, names: 5 }

/**
 * Reads Longhorn's volumes, grouped by the Nodes that hold their data, least replicated first. Returns null
 * on an agent node, if the API doesn't respond, or if there are no replicas.
 */
export const readLonghornVolumes = async ({
  host,
}: CollectorContext): Promise<NonNullable<HostTraits['longhornVolumes']> | null> => {
  const lists = await readLonghornObjects(host.kube)
  if (lists === null || lists.replicas.length === 0) return null
  return [...Map.groupBy(longhornVolumes(lists), ({ nodes }) => nodes.join(' '))]
    .map(([nodes, volumes]) => ({
      nodes: nodes.split(' '),
      count: volumes.length,
      names: volumes.slice(0, MAX.names).map(({ name }) => name.slice(0, 200)),
    }))
    .filter(({ nodes }) => nodes.length <= MAX.nodes)
    .toSorted((a, b) => a.nodes.length - b.nodes.length)
    .slice(0, MAX.groups)
}
