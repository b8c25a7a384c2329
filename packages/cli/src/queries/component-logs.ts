import type { ComponentLogs, RouteInput } from '@drover/protocol'
import { CliError } from '../cli-error.ts'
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
 * Resolves a name to a cluster, or else to a host. Also returns the response to the query that was used to
 * find out.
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
  const cluster = await nullIfNotFound(() => readCluster(query))
  if (cluster !== null) return { response: cluster, source: { read: readCluster, readHost } }
  const host = await nullIfNotFound(() => readNamedHost(query))
  if (host !== null) return { response: host, source: { read: readNamedHost, readHost } }
  throw new CliError(1, `there is no cluster or host called ${name}`, {
    remedy: 'See what there is with drover get clusters and drover get hosts.',
  })
}

/** Returns true if the coordinator has no resource with the requested name. */
export const isNotFoundError = (error: unknown): error is CliError =>
  error instanceof CliError && error.message.endsWith('(resource.unknown)')

/** Returns the response, or null if the coordinator has no resource with the requested name. */
export const nullIfNotFound = async <T>(request: () => Promise<T>): Promise<T | null> => {
  try {
    return await request()
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    if (error.message.startsWith('there is no such route'))
      throw new CliError(1, 'the coordinator is too old to show logs by component: upgrade it')
    if (isNotFoundError(error)) return null
    throw error
  }
}
