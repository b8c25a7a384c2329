import {
  type ComponentLogs,
  createMessage,
  DroverError,
  type LogComponent,
  type LogLine,
  type Message,
  type ParsedRouteInput,
  type ToAgentBody,
} from '@drover/protocol'
import { type HostLogs, type LogsQuery, mergeLogs } from '../../core/logs/merge-logs.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { memberHostsOf } from '../../fleet/state/queries.ts'
import { QUERY_TIMEOUT_S, queryHost } from './query-host.ts'
import type { QueryDeps } from '../../fleet/context.ts'
import { oldAgentsMessage } from '../../core/planner/agent-support.ts'

/**
 * Size limits for all hosts together and for each host, because the responses are held in memory until the
 * last one arrives.
 */
const MAX_TOTAL_BYTES = 33_554_432
const MAX_HOST_BYTES = 1_048_576

/**
 * Fetches a component's log lines from all the hosts in parallel. A host that is offline or times out doesn't
 * fail the search.
 */
export const searchLogs = async (
  context: QueryDeps,
  hosts: readonly HostRow[],
  query: LogsQuery,
): Promise<ComponentLogs> => {
  const bytes = Math.min(MAX_HOST_BYTES, Math.ceil(MAX_TOTAL_BYTES / Math.max(1, hosts.length)))
  return mergeLogs(
    await Promise.all(hosts.map((host) => searchHostLogs(context, host, { ...query, bytes }))),
    query,
  )
}

const searchHostLogs = async (
  context: QueryDeps,
  host: HostRow,
  { component, lines: max, since, bytes }: LogsQuery & { readonly bytes: number },
): Promise<HostLogs> => {
  const lines: LogLine[] = []
  try {
    return await queryHost(context, host, {
      t: 'logs.search',
      body: { component, sinceS: since, lines: max, bytes },
      take: (part): HostLogs | null => {
        if (lines.length <= max) lines.push(...part.lines)
        return part.end === null ? null : { host: host.name, lines, ...part.end }
      },
    })
  } catch (error) {
    return { host: host.name, missing: missingLogsReason(host, error) }
  }
}

const missingLogsReason = (host: HostRow, error: unknown): Message => {
  const code = error instanceof DroverError ? error.code : null
  if (code === 'host.offline') return createMessage('log.silent')
  if (code === 'host.old-agent') return oldAgentsMessage([host])
  if (code === 'step.timeout') return createMessage('log.late', { seconds: QUERY_TIMEOUT_S })
  throw error
}

/** Components that only servers run. */
const SERVER_COMPONENTS: readonly LogComponent[] = ['etcd', 'apiserver', 'scheduler', 'controller-manager']

/** The hosts of a cluster that run a component. */
export const hostsRunningComponent = (
  { state }: QueryDeps,
  { resolved: { roles } }: ClusterRow,
  component: LogComponent,
): readonly HostRow[] =>
  memberHostsOf(state, roles).filter(
    ({ id }) => roles[id] === 'server' || !SERVER_COMPONENTS.includes(component),
  )

/** Converts the query parameters of an API request into a log query. */
export const toLogsQuery = (
  { now }: QueryDeps,
  {
    component,
    lines,
    since,
  }: { readonly component: LogComponent } & ParsedRouteInput<'cluster.component'>['query'],
): LogsQuery => ({
  component,
  lines: Number(lines),
  since: since === undefined ? null : Number(since),
  now: now(),
})

/** Queries a host for the last log lines of a systemd unit, with a 10 s timeout. */
export const readUnitLogs = async (
  context: QueryDeps,
  { host, ...body }: { readonly host: HostRow } & Omit<ToAgentBody<'logs.read'>, 'id'>,
): Promise<string[]> => {
  const lines: string[] = []
  return queryHost(context, host, {
    t: 'logs.read',
    body,
    take: (part) => {
      lines.push(...part.lines)
      return part.end || lines.length > 1000 ? lines : null
    },
  })
}
