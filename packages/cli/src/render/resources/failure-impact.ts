import type { ClusterResponse } from '@drover/protocol'
import { describeFailureImpact } from '@drover/protocol/summary'
import { sanitizeText } from '../../sanitize-text.ts'
import { renderHostTable } from '../text/host-table.ts'

/**
 * Renders what would happen to etcd quorum and to kubeconfigs if each host failed now. Large numbers of
 * agents are grouped.
 */
export const renderFailureImpact = (cluster: ClusterResponse, columns = 0): string => {
  const rows = cluster.members.map((member) => [
    member.host,
    member.role,
    describeFailureImpact(cluster, member),
  ])
  const lines = renderHostTable(
    {
      head: ['HOST', 'ROLE', 'WHAT WOULD HAPPEN'],
      rows,
      hosts: rows.length,
      identityColumns: [0],
      isNeverGrouped: ([, role]) => role === 'server',
    },
    Math.max(0, columns - 2),
  )
  return sanitizeText(`\nIf it died\n${lines.map((line) => `  ${line}\n`).join('')}`)
}
