import type { ClusterResponse } from '@drover/protocol'
import type { Io } from '../io.ts'

/** Fetches one cluster, or all. */
export const fetchClusters = async (io: Io, name: string | undefined): Promise<ClusterResponse[]> =>
  name === undefined
    ? io.client().call('cluster.list')
    : [await io.client().call('cluster.read', { params: { name } })]
