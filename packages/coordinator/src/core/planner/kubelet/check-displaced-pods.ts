import { Capability, createMessage, type HostId, type ResolvedConfig } from '@drover/protocol'
import { formatFirst, nodeNameOf } from '../cluster-state/names.ts'
import { finding } from '../finding.ts'
import type { PlanCheck } from '../plan-check.ts'

const MAX_NAMES = 10

const withheldMbOf = ({ memoryReserves, roles }: ResolvedConfig, id: HostId): number => {
  const reserve = memoryReserves?.[id]
  return reserve === undefined ? 0 : reserve[roles[id] ?? 'agent'] + reserve.eviction
}

/** Names the pods whose requests no longer fit beside a new or larger memory reserve. */
export const DISPLACED_PODS_CHECK: PlanCheck<'displaced-pods'> = {
  topic: 'displaced-pods',
  what: "the pods' memory requests",
  capability: Capability.sickHosts,
  servers: 'one',
  params: ({ resolved, approved, view }) => {
    const nodes = (Object.keys(approved.resolved.roles) as HostId[]).flatMap((id) => {
      const lessMb = withheldMbOf(resolved, id) - withheldMbOf(approved.resolved, id)
      return lessMb > 0 ? { name: nodeNameOf({ ...approved, view }, id), lessMb } : []
    })
    return nodes.length === 0 ? null : { nodes }
  },
  findings: (reports) =>
    [...Map.groupBy(reports[0]?.report.items ?? [], ({ node }) => node)].map(([node, items]) => {
      const pods = formatFirst(
        items.map(({ pod }) => pod),
        MAX_NAMES,
      )
      return finding('asks', createMessage('finding.pods-displaced', { node, pods }))
    }),
}
