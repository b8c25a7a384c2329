import type { ClusterResponse } from '@drover/protocol'
import type { Io } from '../io.ts'
import { type CliError, isNotFoundError } from '../cli-error.ts'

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
