import type { ComponentLogs } from '@drover/protocol'
import type { RouteInput } from '@drover/protocol/routes'
import { CliError, nullIfNotFound } from '../cli-error.ts'
import type { Io } from '../io.ts'

type Component = ComponentLogs['component']
type Query = RouteInput<'cluster.component'>['query']

/** A cluster or a single host to read log lines from. */
export type LogSource = {
  readonly read: (query: Query) => Promise<ComponentLogs>
  /** Reads the logs of a single host, whether the source is that host or its cluster. */
  readonly readHost: (name: string, query: Query) => Promise<ComponentLogs>
}

/**
 * Runs a log query against the cluster with this name, or else against the host with this name. Returns the
 * source that answered and its response.
 */
export const findLogSource = async (
  io: Io,
  { name, component }: { readonly name: string; readonly component: Component },
  query: Query,
): Promise<{ readonly source: LogSource; readonly response: ComponentLogs }> => {
  const readCluster: LogSource['read'] = (logQuery) =>
    io.client().call('cluster.component', { params: { name, component }, query: logQuery })
  const readHost: LogSource['readHost'] = (host, logQuery) =>
    io.client().call('host.component', { params: { name: host, component }, query: logQuery })
  const readNamedHost: LogSource['read'] = (logQuery) => readHost(name, logQuery)
  const cluster = await readCluster(query).catch(nullIfNotFound)
  if (cluster !== null) return { response: cluster, source: { read: readCluster, readHost } }
  const host = await readNamedHost(query).catch(nullIfNotFound)
  if (host !== null) return { response: host, source: { read: readNamedHost, readHost } }
  throw new CliError(1, `there is no cluster or host called ${name}`, {
    remedy: 'List them with drover get clusters and drover get hosts.',
  })
}
