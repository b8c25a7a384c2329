import { createMessage, type HostId } from '@drover/protocol'
import { k3sOptionsFor } from '@drover/protocol/spec'
import { kubeletArgOf } from '@drover/protocol/systems'
import { formatFirst, nodeNameOf } from '../cluster-state/names.ts'
import { finding } from '../finding.ts'
import type { PlanCheck, PlanIntent } from '../plan-check.ts'
import { withheldMbOf } from './memory-reserve.ts'

const MAX_NAMES = 10

const MB_PER_UNIT: Readonly<Record<string, number>> = { Mi: 1, Gi: 1024, M: 0.954, G: 954 }

/** Counts Drover's reserve, and those in the spec's kubelet arguments. Files report no amounts. */
const reservedMbOf = (
  { spec, resolved }: PlanIntent['approved'],
  view: PlanIntent['view'],
  id: HostId,
): number => {
  const args = k3sOptionsFor(spec, resolved.roles[id] ?? 'agent', view.hosts[id]?.name ?? '')['kubelet-arg']
  return ['kube-reserved', 'system-reserved'].reduce(
    (sum, flag) => {
      const [, amount = 0, unit = ''] = /\bmemory=([\d.]+)([MG]i?)/.exec(kubeletArgOf(args, flag) ?? '') ?? []
      return sum + Math.round(Number(amount) * (MB_PER_UNIT[unit] ?? 0))
    },
    withheldMbOf(resolved, id),
  )
}

/** Names the pods whose requests no longer fit beside a new or larger memory reserve. */
export const DISPLACED_PODS_CHECK: PlanCheck<'displaced-pods'> = {
  topic: 'displaced-pods',
  what: "the pods' memory requests",
  servers: 'one',
  params: (intent) => {
    const { approved, view } = intent
    const nodes = (Object.keys(approved.resolved.roles) as HostId[]).flatMap((id) => {
      const lessMb = reservedMbOf(intent, view, id) - reservedMbOf(approved, view, id)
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
