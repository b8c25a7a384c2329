// The coordinator allows 300 requests a minute, so a command can't send one for each cluster of a large fleet.
import type { Overview } from '@drover/protocol'
import { CliError } from '../cli-error.ts'

const MAX_CLUSTERS_QUERIED = 100
const MAX_CLUSTERS_SHOWN = 20

type Named = { readonly name: string }

export const isLargeFleet = (clusters: readonly Named[]): boolean => clusters.length > MAX_CLUSTERS_QUERIED

/**
 * Lists the unhealthy clusters. If the coordinator reports no `conditions` field, a cluster's health is
 * unknown and the cluster is listed too.
 */
export const unhealthyClustersIn = ({ clusters }: Overview): readonly string[] =>
  clusters.filter(({ conditions }) => conditions?.length !== 0).map(({ name }) => name)

/**
 * Returns the clusters to show in detail. In a large fleet, these are only the first few clusters that have a
 * run or are unhealthy.
 */
export const clustersToShow = <T extends Named>(
  clusters: readonly T[],
  overview: Overview | null,
): readonly T[] => {
  if (!isLargeFleet(clusters) || overview === null) return clusters
  const running = overview.clusters.filter(({ run }) => run !== null).map(({ name }) => name)
  const shown = new Set(
    [...new Set([...running, ...unhealthyClustersIn(overview)])].slice(0, MAX_CLUSTERS_SHOWN),
  )
  return clusters.filter(({ name }) => shown.has(name))
}

/** Throws if there are more clusters than the rate limit allows a request for. */
export const requireFewClusters = (clusters: readonly Named[], command: string): void => {
  const [first] = clusters
  if (first !== undefined && clusters.length > 3 * MAX_CLUSTERS_QUERIED)
    throw new CliError(2, `there are ${String(clusters.length)} clusters, too many to query one by one`, {
      remedy: `Find those that need attention with drover status, and name one, such as: drover ${command} ${first.name}`,
    })
}
