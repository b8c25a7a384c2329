import {
  type ComponentLogs,
  DroverError,
  type LogComponent,
  type LogLine,
  type RouteAsked,
  type Said,
  say,
} from '@drover/protocol'
import type { Context } from '../context.ts'
import { type HostLogs, type LogsAsked, mergeLogs } from '../core/logs/merge-logs.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { HostRow } from '../store/hosts.ts'
import { membersOf } from '../world/world.ts'
import { askHost, ANSWER_LIMIT_S } from './ask-host.ts'

/**
 * Size limits for all hosts together and for each host, because the responses are held in memory until the
 * last one arrives.
 */
const [BYTES, BYTES_OF_ONE] = [33_554_432, 1_048_576]

/**
 * Fetches a component's log lines from all the hosts in parallel. A host that is offline or times out doesn't
 * fail the search.
 */
export const searchLogs = async (
  context: Context,
  hosts: readonly HostRow[],
  asked: LogsAsked,
): Promise<ComponentLogs> => {
  const bytes = Math.min(BYTES_OF_ONE, Math.ceil(BYTES / Math.max(1, hosts.length)))
  return mergeLogs(await Promise.all(hosts.map((host) => ofHost(context, host, { ...asked, bytes }))), asked)
}

const ofHost = async (
  context: Context,
  host: HostRow,
  { component, lines: most, since, bytes }: LogsAsked & { readonly bytes: number },
): Promise<HostLogs> => {
  const session = context.hub().session(host.id)
  if (session !== undefined && session.hello.takes?.includes('logs.search') !== true)
    return { host: host.name, missing: say('log.old', { host: host.name }) }
  const lines: LogLine[] = []
  try {
    return await askHost(context, host, {
      t: 'logs.search',
      body: { component, sinceS: since, lines: most, bytes },
      take: (part): HostLogs | null => {
        if (lines.length <= most) lines.push(...part.lines)
        return part.end === null ? null : { host: host.name, lines, ...part.end }
      },
    })
  } catch (error) {
    return { host: host.name, missing: whyNone(error) }
  }
}

const whyNone = (error: unknown): Said => {
  const code = error instanceof DroverError ? error.code : null
  if (code === 'host.offline') return say('log.silent')
  if (code === 'step.timeout') return say('log.late', { seconds: ANSWER_LIMIT_S })
  throw error
}

/** Components that only servers run. */
const ON_SERVERS: readonly LogComponent[] = ['etcd', 'apiserver', 'scheduler', 'controller-manager']

/** The hosts of a cluster that run a component. */
export const membersWith = (
  { world }: Context,
  { settled: { roles } }: ClusterRow,
  component: LogComponent,
): readonly HostRow[] =>
  membersOf(world, roles).filter(({ id }) => roles[id] === 'server' || !ON_SERVERS.includes(component))

/** Converts the query parameters of an API request into a log query. */
export const logsAsked = (
  { now }: Context,
  {
    component,
    lines,
    since,
  }: { readonly component: LogComponent } & RouteAsked<'cluster.component'>['query'],
): LogsAsked => ({
  component,
  lines: Number(lines),
  since: since === undefined ? null : Number(since),
  now: now(),
})
