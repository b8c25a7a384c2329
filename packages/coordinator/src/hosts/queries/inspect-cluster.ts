import { DroverError, type Json, isBelowFloor } from '@drover/protocol'
import {
  type InspectionParams,
  type InspectionReport,
  INSPECTIONS,
  type InspectionTopic,
} from '@drover/protocol/inspections'
import type { Context, QueryDeps } from '../../fleet/context.ts'
import { serverIdsIn } from '../../fleet/state/queries.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { queryHost } from './query-host.ts'
import { tryEachServer } from './try-each-server.ts'
import { takesMessage } from '../../fleet/hub/index.ts'
import { oldAgentError } from '../../core/planner/agent-support.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

export type InspectDeps = QueryDeps & Pick<Context, 'hostWaitTimeoutMs'>

/** A server's report, or why there is none. */
export type Inspected<T extends InspectionTopic> =
  | { readonly report: InspectionReport<T>; readonly error: null }
  | { readonly report: null; readonly error: string }

export const serversOf = ({ state }: Pick<Context, 'state'>, { resolved }: ClusterRow): readonly HostRow[] =>
  serverIdsIn(resolved.roles).flatMap((id) => state.hosts.get(id) ?? [])

/** Returns an error if every server's Drover agent is below the floor. */
export const oldServersErrorOf = (state: FleetState, cluster: ClusterRow): DroverError | null => {
  const servers = serversOf({ state }, cluster)
  return servers.length > 0 && servers.every(isBelowFloor) ? oldAgentError(...servers) : null
}

export const isApiReady = ({ facts }: HostRow): boolean => facts?.value.cluster?.ready === true

/** Returns the connected servers that can inspect their cluster, those with a working API first. */
export const inspectingServersOf = (
  context: Pick<Context, 'state' | 'hub'>,
  cluster: ClusterRow,
): readonly HostRow[] =>
  serversOf(context, cluster)
    .filter(
      ({ id, state }) => state === 'active' && takesMessage(context.hub().session(id), 'cluster.inspect'),
    )
    .toSorted((a, b) => Number(isApiReady(b)) - Number(isApiReady(a)))

/** Asks a server about its cluster. Don't hold the global lock, which the server's other messages wait for. */
export const inspectServer = async <T extends InspectionTopic>(
  context: InspectDeps,
  server: HostRow,
  { topic, params }: { readonly topic: T; readonly params: InspectionParams<T> },
): Promise<Inspected<T>> => {
  try {
    const { report, error } = await queryHost(context, server, {
      t: 'cluster.inspect',
      body: { topic, params: params as Json },
      take: (part) => part,
      // Listing a large cluster takes longer than other queries.
      timeoutS: (4 * context.hostWaitTimeoutMs) / 1000,
    })
    if (error !== null) return { report: null, error: `on ${server.name}, ${error}` }
    const parsed = INSPECTIONS[topic].report.safeParse(report)
    return parsed.success
      ? { report: parsed.data as InspectionReport<T>, error: null }
      : { report: null, error: `${server.name} sent an invalid report` }
  } catch (error) {
    if (error instanceof DroverError) return { report: null, error: error.message }
    throw error
  }
}

/** Returns the first report of these servers, or else the first one's error. */
export const inspectAnyServer = async <T extends InspectionTopic>(
  context: InspectDeps,
  servers: readonly HostRow[],
  query: { readonly topic: T; readonly params: InspectionParams<T> },
): Promise<Inspected<T>> => {
  const hasReport = ({ error }: Inspected<T>): boolean => error === null
  const results = await tryEachServer(servers, (server) => inspectServer(context, server, query), hasReport)
  const unasked = { report: null, error: 'no server that can report on them is connected' }
  return results.find(hasReport) ?? results[0] ?? unasked
}

/** Asks one server, and a second if that fails. If only old Drover agents are there, the error names one. */
export const inspectTwoServers = <T extends InspectionTopic>(
  context: InspectDeps,
  cluster: ClusterRow,
  query: { readonly topic: T; readonly params: InspectionParams<T> },
): Promise<Inspected<T>> => {
  const old = serversOf(context, cluster).filter(isBelowFloor)
  return inspectAnyServer(context, [...inspectingServersOf(context, cluster), ...old].slice(0, 2), query)
}
