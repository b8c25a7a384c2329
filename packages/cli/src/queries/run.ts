import type { ClusterResponse, PlanResponse, RunResponse } from '@drover/protocol'
import type { Io } from '../io.ts'

export const fetchPlan = (io: Io, id: string): Promise<PlanResponse> =>
  io.client().call('forecast.read', { params: { id } })

export const fetchRun = (io: Io, id: string): Promise<RunResponse> =>
  io.client().call('run.read', { params: { id } })

/** Fetches a cluster's current run (plan execution), or else its most recent one. Returns null if it has none. */
export const fetchClusterRun = async (io: Io, cluster: ClusterResponse): Promise<RunResponse | null> =>
  cluster.run === null ? null : fetchRun(io, cluster.run)
