import {
  type ClusterResponse,
  latestStepAttempts,
  type OrderResponse,
  formatMessage,
  type RunResponse,
  type WaitResponse,
} from '@drover/protocol'
import {
  formatWaitLimit,
  formatDuration,
  countDoneSteps,
  countTotalSteps,
  withoutRunningStepWaits,
} from '@drover/protocol/summary'
import { sanitizeLine } from '../../sanitize-text.ts'
import { apiEndpointLines } from './api-endpoint.ts'
import { renderFaultTolerance } from './etcd.ts'
import { findingLines } from '../runs/findings.ts'
import { renderHostTable, MAX_UNGROUPED_HOSTS } from '../text/host-table.ts'
import {
  continueRunCommand,
  describeContinuation,
  describePendingPlan,
  isFailedShutdown,
  isRunActive,
  runStateLabel,
} from '../runs/run.ts'
import { wrapLines } from '../text/wrap-line.ts'

export const NO_CLUSTERS_TEXT =
  'No clusters yet. Describe one in a spec and apply it: drover apply -f cluster.yaml'

/** The data that `status --watch` displays: a cluster and its current or most recent run (plan execution). */
export type ClusterStatus = { readonly cluster: ClusterResponse; readonly run: RunResponse | null }

/**
 * Formats the age of a timestamp (ms). Output that is compared to detect changes uses a formatter that omits
 * ages.
 */
export type AgeFormatter = (at: number) => string

/** Creates a formatter for ages relative to `now`. */
export const createAgeFormatter =
  (now: number): AgeFormatter =>
  (at) =>
    formatDuration(now - at)

type Member = ClusterResponse['members'][number]

/** A line of the host table: the host's name and the cells. */
export type HostStatusLine = { readonly host: string; readonly cells: readonly string[] }

const memberOf = ({ etcd }: ClusterResponse, host: string): string => {
  const found = etcd?.members.find((member) => member.host === host)
  if (found === undefined) return '-'
  const part = found.leader ? `${found.member}, leader` : found.member
  return found.healthy === true ? part : `${part}, ${found.healthy === null ? 'health unknown' : 'unhealthy'}`
}

const workText = (order: OrderResponse, age: AgeFormatter): string => {
  const detail = order.detail === '' ? '' : `: ${order.detail}`
  const again = order.attempt > 1 ? `, attempt ${String(order.attempt)}` : ''
  return sanitizeLine(
    `${formatMessage(order.does)}: ${order.state}, ${age(order.createdAt)}${again}${detail}`,
  )
}

const waitText = (wait: WaitResponse, age: AgeFormatter): string => {
  const since = wait.since === null ? '' : ` ${age(wait.since)}`
  return sanitizeLine(
    `WAIT${since}: ${formatMessage(wait.reason)}; ends when ${formatMessage(wait.endsWhen)}${formatWaitLimit(wait)}`,
  )
}

const idleText = (member: Member, age: AgeFormatter): string => {
  if (!member.online)
    return member.seenAt === null
      ? 'unreachable, never seen'
      : `unreachable, last seen ${age(member.seenAt)} ago`
  return member.k3s === 'active' ? 'idle' : `k3s ${member.k3s}`
}

/**
 * Returns what the cluster's active run is waiting for or, without an active run, what the cluster itself is
 * waiting for.
 */
const waitsOf = ({ cluster, run }: ClusterStatus): readonly WaitResponse[] =>
  withoutRunningStepWaits(run !== null && isRunActive(run) ? run.waits : cluster.waits)

/** Returns a function that lists the steps that a host is running and the conditions that it is waiting for. */
const createActivityLookup = (
  status: ClusterStatus,
  age: AgeFormatter,
): ((member: Member) => readonly string[]) => {
  const { run } = status
  const orders =
    run === null || run.state === 'done'
      ? []
      : latestStepAttempts(run.orders).filter(({ state }) => state !== 'done')
  const waits = waitsOf(status)
  return (member) => {
    const found = [
      ...orders.filter(({ host }) => host === member.host).map((order) => workText(order, age)),
      ...waits.filter(({ on }) => on.includes(member.host)).map((wait) => waitText(wait, age)),
    ]
    return found.length === 0 ? [idleText(member, age)] : found
  }
}

/** Returns the host table's header. The MEMBER column exists only for etcd clusters. */
export const hostTableHeader = ({ etcd }: ClusterResponse): readonly string[] => [
  'HOST',
  'ROLE',
  'NODE',
  ...(etcd === null ? [] : ['MEMBER']),
  'NOW',
]

/**
 * Builds the host table's lines. Each shows a host's running step, or what the host is waiting for. A host
 * with several of these gets extra lines.
 */
export const hostStatusLines = (status: ClusterStatus, age: AgeFormatter): readonly HostStatusLine[] => {
  const activitiesOf = createActivityLookup(status, age)
  return status.cluster.members.flatMap((member) => {
    const { host, role, node } = member
    const cells = [
      host,
      role,
      node,
      ...(status.cluster.etcd === null ? [] : [memberOf(status.cluster, host)]),
    ]
    return activitiesOf(member).map((now, at): HostStatusLine => ({
      host,
      cells: [...(at === 0 ? cells : cells.map(() => '')), now],
    }))
  })
}

const runLine = (run: RunResponse | null, age: AgeFormatter): string => {
  if (run === null) return 'No run yet.'
  const ended = run.endedAt === null ? `for ${age(run.startedAt)}` : `${age(run.endedAt)} ago`
  return `Run ${run.id}   ${runStateLabel(run)} ${ended}   ${String(countDoneSteps(run))} of ${String(countTotalSteps(run))} steps`
}

const runMessageLines = (run: RunResponse | null): readonly string[] =>
  run === null || run.said === null
    ? []
    : [
        sanitizeLine(`  ${formatMessage(run.said)}`),
        ...(isFailedShutdown(run) ? [] : [`  ${describeContinuation(run)}: ${continueRunCommand(run)}`]),
      ]

/** Builds the cluster-level lines: API state, run, etcd fault tolerance, findings and any pending plan. */
export const clusterStatusLines = ({ cluster, run }: ClusterStatus, age: AgeFormatter): readonly string[] => [
  ...apiEndpointLines(cluster).map((line, at) => (at === 0 ? `Cluster ${cluster.name}   ${line}` : line)),
  runLine(run, age),
  ...runMessageLines(run),
  ...(cluster.etcd === null ? [] : [renderFaultTolerance(cluster.etcd).trimEnd()]),
  ...findingLines(cluster.findings),
  ...(cluster.pending === null ? [] : [describePendingPlan(cluster.pending)]),
]

/** Collapses each host's lines into a single row. */
const oneRowPerHost = (lines: readonly HostStatusLine[]): readonly (readonly string[])[] =>
  [...Map.groupBy(lines, ({ host }) => host).values()].map((own) => [
    ...(own[0]?.cells.slice(0, -1) ?? []),
    own.map(({ cells }) => cells.at(-1) ?? '').join('; '),
  ])

/** Renders a cluster's full `status --watch` display for the given terminal width. */
export const renderLiveStatus = (status: ClusterStatus, now: number, columns: number): readonly string[] => {
  const age = createAgeFormatter(now)
  const lines = hostStatusLines(status, age)
  const hosts = renderHostTable(
    {
      head: hostTableHeader(status.cluster),
      rows:
        status.cluster.members.length > MAX_UNGROUPED_HOSTS
          ? oneRowPerHost(lines)
          : lines.map(({ cells }) => cells),
      hosts: status.cluster.members.length,
      identityColumns: [0],
      isNeverGrouped: ([, role]) => role === 'server',
    },
    columns,
  )
  return [...wrapLines(clusterStatusLines(status, age).map(sanitizeLine), columns), '', ...hosts]
}
