import type { ToCoordinatorBody } from '@drover/protocol'

/** Maps each host query to the message type of its response, which may arrive in several parts. */
export const QUERY_RESPONSE_TYPES = {
  'logs.read': 'logs.chunk',
  'logs.search': 'logs.found',
  'paths.listen': 'paths.listening',
  'paths.probe': 'paths.probed',
  'audit.read': 'audit.heads',
  'usage.read': 'usage.report',
  'cluster.inspect': 'cluster.inspected',
  'relay.open': 'relay.opened',
  probe: 'probed',
} as const
export type HostQueryType = keyof typeof QUERY_RESPONSE_TYPES
/** The message type with which a host responds to a query. */
export type QueryResponseType<Q extends HostQueryType = HostQueryType> = (typeof QUERY_RESPONSE_TYPES)[Q]

/** A query that awaits a host's response. `take` receives each part. */
type PendingQuery = {
  readonly host: string
  readonly answer: QueryResponseType
  readonly take: (part: ToCoordinatorBody<QueryResponseType>) => void
}

/** The queries that await a host's response, by id. */
export type PendingQueries = Map<string, PendingQuery>
