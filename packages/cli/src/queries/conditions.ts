import type { ClusterConditions } from '@drover/protocol'
import type { Io } from '../io.ts'
import { requireFewClusters } from './large-fleet.ts'

export const fetchConditions = (io: Io, name: string): Promise<ClusterConditions> =>
  io.client().call('condition.list', { params: { name } })

/** Fetches the conditions of one cluster, or of all. */
export const listConditions = async (io: Io, cluster: string | undefined): Promise<ClusterConditions[]> => {
  const clusters = cluster === undefined ? await io.client().call('cluster.list') : [{ name: cluster }]
  requireFewClusters(clusters, 'get conditions')
  return Promise.all(clusters.map(({ name }) => fetchConditions(io, name)))
}
