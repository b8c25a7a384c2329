import type { ClusterName, ClusterResponse, HostResponse, SnapshotResponse, Topology } from '@drover/protocol'
import { fetchSnapshots } from '../queries/backups.ts'
import type { Io } from '../io.ts'
import type { TokenWithOwner } from '../render/resources/listings.ts'
import { fetchClusters } from '../queries/resources.ts'
import type { ListQuery } from './list-definition.ts'
import { fetchHosts, fetchMatchingClusters, fetchNamedHosts, nameFilterOf } from '../queries/fleet-lists.ts'

/** Fetches all tokens, adding the owner and cluster to API tokens. */
export const fetchTokens = async (io: Io): Promise<readonly TokenWithOwner[]> => {
  const client = io.client()
  const [all, access] = await Promise.all([client.call('token.list'), client.call('access.list')])
  const apiTokens = new Map(access.map((one) => [one.id, one]))
  return all.map((token) => {
    const { name, cluster, createdBy } = apiTokens.get(token.id) ?? {}
    return name === undefined || cluster === undefined
      ? token
      : { ...token, name, cluster, createdBy: createdBy ?? token.createdBy }
  })
}

export const fetchTopology = (io: Io, name = ''): Promise<Topology> =>
  io.client().call('cluster.topology', { params: { name } })

export const fetchListedHosts = (
  io: Io,
  { names = [], cluster, selector, health }: ListQuery,
): Promise<HostResponse[]> =>
  names.length > 0
    ? fetchNamedHosts(io, names)
    : fetchHosts(io, {
        ...(cluster === undefined ? {} : { cluster: cluster as ClusterName }),
        ...(selector && { selector: selector.text }),
        ...(health && { health }),
      })

/**
 * Fetches the named clusters. If a name is unknown, fetches all clusters, so that the error can suggest a
 * name.
 */
export const fetchListedClusters = async (
  io: Io,
  { names = [], health }: ListQuery,
): Promise<ClusterResponse[]> => {
  const found = await fetchMatchingClusters(io, { ...nameFilterOf(names), ...(health && { health }) })
  return names.every((word) => found.some(({ name }) => name === word)) ? found : fetchClusters(io, undefined)
}

/** The only name is tried as a cluster's first. */
export const fetchListedSnapshots = async (io: Io, query: ListQuery): Promise<SnapshotResponse[]> => {
  const found =
    query.mayNameCluster === true && query.names?.length === 1 ? await fetchSnapshots(io, query.names[0]) : []
  return found.length > 0 ? found : fetchSnapshots(io, query.cluster)
}

export const clusterQuery = ({ cluster }: ListQuery) => ({ query: cluster === undefined ? {} : { cluster } })

/** A list holds only the newest runs or plans, so older ones are read by their IDs. */
export const idsIn = ({ names = [] }: ListQuery, prefix: string): readonly string[] =>
  [...new Set(names)].filter((name) => new RegExp(`^${prefix}-[a-z2-7]{16}$`).test(name))
