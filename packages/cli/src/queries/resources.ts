import type { ClusterResponse, PlanResponse, RunResponse } from '@drover/protocol'
import type { Io } from '../io.ts'

export const fetchCluster = (io: Io, name: string): Promise<ClusterResponse> =>
  io.client().call('cluster.read', { params: { name } })

/** Fetches one cluster, or all. */
export const fetchClusters = async (io: Io, name: string | undefined): Promise<ClusterResponse[]> =>
  name === undefined ? io.client().call('cluster.list') : [await fetchCluster(io, name)]

export const fetchPlan = (io: Io, id: string): Promise<PlanResponse> =>
  io.client().call('forecast.read', { params: { id } })

export const fetchRun = (io: Io, id: string): Promise<RunResponse> =>
  io.client().call('run.read', { params: { id } })

/** Fetches a cluster's current run (plan execution), or else its most recent one. Returns null if it has none. */
export const fetchClusterRun = async (io: Io, cluster: ClusterResponse): Promise<RunResponse | null> =>
  cluster.run === null ? null : fetchRun(io, cluster.run)
