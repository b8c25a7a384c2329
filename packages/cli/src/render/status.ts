import type { Cluster, RunShown } from '@drover/protocol'
import { span } from '@drover/protocol/say'
import { cleanText } from '../clean-text.ts'
import { addonLines } from './addons.ts'
import { apiLines } from './api.ts'
import { inColumns } from './columns.ts'
import { findingRows } from './finding.ts'
import { hostTable } from './host-table.ts'
import { runText, type RunView } from './run.ts'
import { wrapLines } from './wrap-line.ts'

const memberRow = (member: Cluster['members'][number], now: number): readonly string[] => [
  member.host,
  member.role,
  member.ip,
  member.online ? 'connected' : 'silent',
  member.k3s,
  member.node,
  member.firewall,
  member.version ?? '-',
  member.seenAt === null ? 'never' : `${span(now - member.seenAt)} ago${member.stale ? ' (stale)' : ''}`,
]

const membersOf = (cluster: Cluster, { now, columns }: RunView): readonly string[] =>
  hostTable(
    {
      head: ['HOST', 'ROLE', 'ADDRESS', 'DROVER AGENT', 'K3S', 'NODE', 'FIREWALL', 'VERSION', 'SEEN'],
      rows: cluster.members.map((member) => memberRow(member, now)),
      hosts: cluster.members.length,
      names: [0, 2],
      isOwn: ([, role]) => role === 'server',
    },
    columns,
  )

/** Renders `drover status` for one cluster, explaining every wait. `run` is its open or most recent run. */
export const statusText = (cluster: Cluster, run: RunShown | null, view: RunView): string => {
  const { columns } = view
  const [api, ...more] = apiLines(cluster)
  const head = [`Cluster ${cluster.name}   ${api}   revision ${String(cluster.revision)}`, ...more]
  const parts = [
    wrapLines(head, columns),
    membersOf(cluster, view),
    addonLines(cluster),
    run === null ? ['No run yet.'] : [runText(run, view).trimEnd()],
    inColumns(findingRows(cluster.findings), columns),
    cluster.pending === null
      ? []
      : [`Plan ${cluster.pending} is waiting for approval: drover approve ${cluster.pending}`],
  ]
  return cleanText(
    parts
      .filter((lines) => lines.length > 0)
      .map((lines) => `${lines.join('\n')}\n`)
      .join('\n'),
  )
}
