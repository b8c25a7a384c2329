import type { ClusterResponse, HostChecks, PlanResponse, RouteInput, RunResponse } from '@drover/protocol'
import type { Io } from '../io.ts'
import { type CliError, isNotFoundError, nullIfNotFound } from '../cli-error.ts'

export const fetchCluster = (io: Io, name: string): Promise<ClusterResponse> =>
  io.client().call('cluster.read', { params: { name } })

/** Fetches one cluster, or all. */
export const fetchClusters = async (io: Io, name: string | undefined): Promise<ClusterResponse[]> =>
  name === undefined ? io.client().call('cluster.list') : [await fetchCluster(io, name)]

/**
 * Returns a `.catch` handler for a route that older coordinators lack, which throws `tooOld` in place of "not
 * found". If the route is that of a cluster, an unknown cluster keeps its own error.
 */
export const explainMissingRoute =
  (io: Io, tooOld: CliError, cluster?: string) =>
  async (error: unknown): Promise<never> => {
    if (!isNotFoundError(error)) throw error
    if (cluster !== undefined) await fetchCluster(io, cluster)
    throw tooOld
  }

export const fetchPlan = (io: Io, id: string): Promise<PlanResponse> =>
  io.client().call('forecast.read', { params: { id } })

export const fetchRun = (io: Io, id: string): Promise<RunResponse> =>
  io.client().call('run.read', { params: { id } })

/** Fetches a cluster's current run (plan execution), or else its most recent one. Returns null if it has none. */
export const fetchClusterRun = async (io: Io, cluster: ClusterResponse): Promise<RunResponse | null> =>
  cluster.run === null ? null : fetchRun(io, cluster.run)

/** Fetches a host's check results. Returns null if the host is unknown or the coordinator is too old. */
export const fetchHostChecks = (
  io: Io,
  name: string,
  query: RouteInput<'host.checks'>['query'],
): Promise<HostChecks | null> =>
  io.client().call('host.checks', { params: { name }, query }).catch(nullIfNotFound)
