import type { Cluster } from '@drover/protocol'
import { ifItDied } from '@drover/protocol/say'
import { cleanText } from '../clean-text.ts'
import { hostTable } from './host-table.ts'

/**
 * Renders what would happen to etcd quorum and to kubeconfigs if each host failed now. Large numbers of
 * agents are grouped.
 */
export const whatIfText = (cluster: Cluster, columns = 0): string => {
  const rows = cluster.members.map((member) => [member.host, member.role, ifItDied(cluster, member)])
  const lines = hostTable(
    {
      head: ['HOST', 'ROLE', 'WHAT WOULD HAPPEN'],
      rows,
      hosts: rows.length,
      names: [0],
      isOwn: ([, role]) => role === 'server',
    },
    Math.max(0, columns - 2),
  )
  return cleanText(`\nIf it died\n${lines.map((line) => `  ${line}\n`).join('')}`)
}
