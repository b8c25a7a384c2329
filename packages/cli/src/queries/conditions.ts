import type { ClusterConditions } from '@drover/protocol'
import { CliError, isNotFoundError, nullIfNotFound } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { requireFewClusters } from './large-fleet.ts'
import { fetchCluster } from './resources.ts'

/** Fetches a cluster's conditions. Returns null if the cluster is unknown or the coordinator is too old. */
export const fetchConditions = (io: Io, name: string): Promise<ClusterConditions | null> =>
  io.client().call('condition.list', { params: { name } }).catch(nullIfNotFound)

/**
 * Explains "not found" from a route for conditions, which can also mean that the coordinator doesn't have the
 * route.
 */
export const explainNotFound = async (io: Io, name: string, error: unknown): Promise<never> => {
  if (!isNotFoundError(error) || (await fetchConditions(io, name)) !== null) throw error
  // Throws if the cluster is unknown.
  await fetchCluster(io, name)
  throw new CliError(1, 'the coordinator is too old to check the health of a cluster', {
    remedy: `Upgrade it to Drover 0.4.0 or later. Until then, see: drover status ${name}`,
  })
}

/** Fetches the conditions of one cluster, or of all. */
export const listConditions = async (io: Io, cluster: string | undefined): Promise<ClusterConditions[]> => {
  const clusters = cluster === undefined ? await io.client().call('cluster.list') : [{ name: cluster }]
  requireFewClusters(clusters, 'get conditions')
  return Promise.all(
    clusters.map(({ name }) =>
      io
        .client()
        .call('condition.list', { params: { name } })
        .catch((error: unknown) => explainNotFound(io, name, error)),
    ),
  )
}
