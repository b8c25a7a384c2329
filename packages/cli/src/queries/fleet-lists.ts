import {
  ClusterNameSchema,
  type ClusterResponse,
  type FleetQuery,
  type HostResponse,
  type HostsQuery,
  MAX_PAGE_SIZE,
} from '@drover/protocol'
import { nullIfNotFound } from '../cli-error.ts'
import type { Io } from '../io.ts'

/** The request's headers must fit into 8 kB. */
const MAX_NAMES = 40

/** Returns the filter for these names, or none if they are too many for a request. */
export const nameFilterOf = (names: readonly string[]): Pick<FleetQuery, 'name'> =>
  names.length === 0 || names.length > MAX_NAMES ? {} : { name: names.join(',') }

const pagesOf = ({ name }: FleetQuery): FleetQuery =>
  name === undefined ? { pageSize: String(MAX_PAGE_SIZE) } : {}

/** Fetches the hosts that match, oldest first. */
export const fetchHosts = async (io: Io, filter: HostsQuery = {}): Promise<HostResponse[]> =>
  (await io.client().call('host.list', { query: { ...filter, ...pagesOf(filter) } })).toSorted(
    (a, b) => a.enrolledAt - b.enrolledAt,
  )

export const fetchMatchingClusters = (io: Io, filter: FleetQuery): Promise<ClusterResponse[]> =>
  io.client().call('cluster.list', { query: filter })

/**
 * Fetches at least the named hosts and the members of the named clusters. If a word matches neither a host
 * nor a cluster, fetches all hosts.
 */
export const fetchNamedHosts = async (io: Io, words: readonly string[]): Promise<HostResponse[]> => {
  const filter = nameFilterOf(words)
  const hosts = await fetchHosts(io, filter)
  for (const cluster of filter.name === undefined ? [] : words) {
    if (hosts.some(({ name }) => name === cluster)) continue
    const { data } = ClusterNameSchema.safeParse(cluster)
    const members = data === undefined ? null : await fetchHosts(io, { cluster: data }).catch(nullIfNotFound)
    if (members === null || members.length === 0) return fetchHosts(io)
    hosts.push(...members)
  }
  return [...new Map(hosts.map((host) => [host.name, host])).values()].toSorted(
    (a, b) => a.enrolledAt - b.enrolledAt,
  )
}
