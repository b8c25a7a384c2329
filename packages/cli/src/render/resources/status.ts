import type { ClusterResponse, RunResponse } from '@drover/protocol'
import { formatDuration } from '@drover/protocol/summary'
import { sanitizeText } from '../../sanitize-text.ts'
import { addonLines } from './addons.ts'
import { apiEndpointLines } from './api-endpoint.ts'
import { alignColumns } from '../text/columns.ts'
import { findingRows } from '../runs/findings.ts'
import { renderHostTable } from '../text/host-table.ts'
import { renderRun, type RunRenderOptions } from '../runs/run.ts'
import { wrapLines } from '../text/wrap-line.ts'

const memberRow = (member: ClusterResponse['members'][number], now: number): readonly string[] => [
  member.host,
  member.role,
  member.ip,
  member.online ? 'connected' : 'unreachable',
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
  view: RunRenderOptions,
): string => {
  const { columns } = view
  const [api, ...more] = apiEndpointLines(cluster)
  const head = [`Cluster ${cluster.name}   ${api}   revision ${String(cluster.revision)}`, ...more]
  const parts = [
    wrapLines(head, columns),
    memberTable(cluster, view),
    addonLines(cluster),
    run === null ? ['No run yet.'] : [renderRun(run, view).trimEnd()],
    alignColumns(findingRows(cluster.findings), columns),
    cluster.pending === null
      ? []
      : [`Plan ${cluster.pending} is waiting for approval: drover approve ${cluster.pending}`],
  ]
  return sanitizeText(
    parts
      .filter((lines) => lines.length > 0)
      .map((lines) => `${lines.join('\n')}\n`)
      .join('\n'),
  )
}
