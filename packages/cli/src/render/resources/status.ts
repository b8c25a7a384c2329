import type { ClusterResponse, RunResponse } from '@drover/protocol'
import { formatDuration, type Summary } from '@drover/protocol/summary'
import { sanitizeText } from '../../sanitize-text.ts'
import { addonLines } from './addons.ts'
import { apiEndpointLines } from './api-endpoint.ts'
import { alignColumns } from '../text/columns.ts'
import { findingRows } from '../runs/findings.ts'
import { renderHostTable } from '../text/host-table.ts'
import { describePendingPlan, renderRun, type RunRenderOptions } from '../runs/run.ts'
import { wrapLines } from '../text/wrap-line.ts'

const memberRow = (member: ClusterResponse['members'][number], now: number): readonly string[] => [
  member.host,
  member.role,
  member.ip,
  member.online ? 'connected' : member.poweredOff === true ? 'powered off' : 'unreachable',
  member.online ? member.k3s : 'unknown',
  member.node,
  member.firewall,
  member.version ?? '-',
  member.seenAt === null
    ? 'never'
    : `${formatDuration(now - member.seenAt)} ago${member.stale ? ' (stale)' : ''}`,
]

const memberTable = (cluster: ClusterResponse, { now, columns }: RunRenderOptions): readonly string[] =>
  renderHostTable(
    {
      head: ['HOST', 'ROLE', 'ADDRESS', 'DROVER AGENT', 'K3S', 'NODE', 'FIREWALL', 'VERSION', 'SEEN'],
      rows: cluster.members.map((member) => memberRow(member, now)),
      hosts: cluster.members.length,
      identityColumns: [0, 2],
      isNeverGrouped: ([, role]) => role === 'server',
    },
    columns,
  )

/**
 * Renders `drover status` for one cluster, including what it is waiting for. `run` is the plan execution in
 * progress, or else the most recent one.
 */
export const renderClusterStatus = (
  cluster: ClusterResponse,
  run: RunResponse | null,
  view: RunRenderOptions & { readonly hasFailover?: boolean },
): string => {
  const { columns } = view
  const [api, ...more] = apiEndpointLines(cluster, view.hasFailover)
  const head = [`Cluster ${cluster.name}   ${api}   revision ${String(cluster.revision)}`, ...more]
  const parts = [
    wrapLines(head, columns),
    memberTable(cluster, view),
    addonLines(cluster),
    run === null ? ['No run yet.'] : [renderRun(run, view).trimEnd()],
    alignColumns(findingRows(cluster.findings), columns),
    cluster.pending === null ? [] : [describePendingPlan(cluster.pending)],
  ]
  return sanitizeText(
    parts
      .filter((lines) => lines.length > 0)
      .map((lines) => `${lines.join('\n')}\n`)
      .join('\n'),
  )
}

const MAX_OTHER_PROBLEMS = 5

/** The kinds of summary that each cluster's own section shows in full. */
const SHOWN_BELOW: readonly Summary['kind'][] = ['asks', 'application', 'plan', 'run', 'finding', 'well']

/**
 * True if a cluster's section shows the summary in full. That excludes notices, because they have no finding
 * in that section, and a shutdown that has ended.
 */
const isShownBelow = ({ kind, mark }: Summary): boolean =>
  SHOWN_BELOW.includes(kind) &&
  !(kind === 'finding' && mark === 'next') &&
  !(kind === 'run' && mark === 'wait')

/** Returns a summary as one line that holds the cause and what to do. */
export const headlineOf = ({ sentence, next }: Summary): string => [sentence, next ?? []].flat().join(' ')

const linesOf = (summary: Summary): readonly string[] => [
  headlineOf(summary),
  ...(isShownBelow(summary)
    ? []
    : summary.lines.filter((line) => line !== summary.next).map((line) => `  ${line}`)),
]

/** Builds the top of `drover status`: the headline and its evidence, then the other problems. */
export const summaryLines = ([first, ...rest]: readonly [Summary, ...Summary[]]): readonly string[] => {
  const others = rest.filter((summary) => !isShownBelow(summary))
  const more = others.length - MAX_OTHER_PROBLEMS
  return [
    ...[first, ...others.slice(0, MAX_OTHER_PROBLEMS)].flatMap(linesOf),
    ...(more > 0 ? [`And ${String(more)} more. To see them all: drover doctor`] : []),
  ]
}
