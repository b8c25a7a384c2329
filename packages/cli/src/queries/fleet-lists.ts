import {
  ClusterNameSchema,
  type ClusterResponse,
  type FleetQuery,
  type HostResponse,
  type HostsQuery,
  MAX_PAGE_SIZE,
} from '@drover/protocol'
import { CliError, nullIfNotFound } from '../cli-error.ts'
import type { Io } from '../io.ts'

/** The request's headers must fit into 8 kB. */
const MAX_NAMES = 40

/**
 * Whether a coordinator has refused a query parameter that it is too old to know. Older releases send no
 * distinct error code for that, so the message is compared.
 */
export const isUnknownParameter = (error: unknown): boolean =>
  error instanceof CliError && error.message.startsWith('there is no query parameter')

/**
 * Returns a `.catch` handler that fetches the complete list if the coordinator is too old to filter. It
 * throws for the health filter, which is the only filter that the CLI can't apply itself.
 */
const orComplete =
  <T>({ health }: FleetQuery, fetchAll: () => Promise<T>) =>
  (error: unknown): Promise<T> => {
    if (!isUnknownParameter(error)) throw error
    if (health === undefined) return fetchAll()
    throw new CliError(1, 'the coordinator is too old to filter by health', {
      remedy: 'Upgrade it to Drover 0.15.0 or later.',
    })
  }

/** Returns the filter for these names, or none if they are too many for a request. */
export const nameFilterOf = (names: readonly string[]): Pick<FleetQuery, 'name'> =>
  names.length === 0 || names.length > MAX_NAMES ? {} : { name: names.join(',') }

const pagesOf = ({ name }: FleetQuery): FleetQuery =>
  name === undefined ? { pageSize: String(MAX_PAGE_SIZE) } : {}

/** Fetches the hosts that match, oldest first. An older coordinator returns all hosts. */
export const fetchHosts = async (io: Io, filter: HostsQuery = {}): Promise<HostResponse[]> =>
  (
    await io
      .client()
      .call('host.list', { query: { ...filter, ...pagesOf(filter) } })
      .catch(orComplete(filter, () => io.client().call('host.list')))
  ).toSorted((a, b) => a.enrolledAt - b.enrolledAt)

/** Like {@link fetchHosts}. */
export const fetchMatchingClusters = async (io: Io, filter: FleetQuery): Promise<ClusterResponse[]> =>
  Object.keys(filter).length === 0
    ? io.client().call('cluster.list')
    : io
        .client()
        .call('cluster.list', { query: filter })
        .catch(orComplete(filter, () => io.client().call('cluster.list')))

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
