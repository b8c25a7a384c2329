import type { Cluster } from '@drover/protocol'
import { ifItDied } from '@drover/protocol/say'
import { cleanText } from '../clean-text.ts'
import { hostTable } from './host-table.ts'

/**
 * What would happen if each host died now, by the members that vote and by the address that kubeconfigs name;
 * agents of which there are many are told together.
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
