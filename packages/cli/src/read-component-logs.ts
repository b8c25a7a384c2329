import type { ComponentLogs, RouteAsk } from '@drover/protocol'
import { CliError } from './cli-error.ts'
import type { Io } from './io.ts'

type Component = ComponentLogs['component']
type Query = RouteAsk<'cluster.component'>['query']

/** A cluster or a single host to read log lines from. */
export type LogPlace = {
  readonly read: (query: Query) => Promise<ComponentLogs>
  /** Reads the logs of a single host, whether the source is that host or its cluster. */
  readonly readHost: (name: string, query: Query) => Promise<ComponentLogs>
}

/**
 * Resolves a name to a cluster, or else to a host. Also returns the response to the query that was used to
 * find out.
 */
export const findLogs = async (
  io: Io,
  { name, component }: { readonly name: string; readonly component: Component },
  query: Query,
): Promise<{ readonly place: LogPlace; readonly answer: ComponentLogs }> => {
  const ofCluster: LogPlace['read'] = (asked) =>
    io.client().call('cluster.component', { params: { name, component }, query: asked })
  const readHost: LogPlace['readHost'] = (host, asked) =>
    io.client().call('host.component', { params: { name: host, component }, query: asked })
  const ofHost: LogPlace['read'] = (asked) => readHost(name, asked)
  const cluster = await unlessUnknown(() => ofCluster(query))
  if (cluster !== null) return { answer: cluster, place: { read: ofCluster, readHost } }
  const host = await unlessUnknown(() => ofHost(query))
  if (host !== null) return { answer: host, place: { read: ofHost, readHost } }
  throw new CliError(1, `there is no cluster or host called ${name}`, {
    remedy: 'See what there is with drover get clusters and drover get hosts.',
  })
}

/** Returns true if the coordinator has no resource with the requested name. */
export const isUnknown = (error: unknown): error is CliError =>
  error instanceof CliError && error.message.endsWith('(resource.unknown)')

/** Returns the response, or null if the coordinator has no resource with the requested name. */
export const unlessUnknown = async <T>(ask: () => Promise<T>): Promise<T | null> => {
  try {
    return await ask()
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    if (error.message.startsWith('there is no such route'))
      throw new CliError(1, 'the coordinator is too old to show logs by component: upgrade it')
    if (isUnknown(error)) return null
    throw error
  }
}
