import type { InspectionParams, InspectionReport } from '@drover/protocol/inspections'
import { MIB } from '../../core/disk-space.ts'
import { findDisplacedPods } from '../../core/kubernetes/placement.ts'
import { podNameOf } from '../../core/kubernetes/workload-pods.ts'
import type { HostReader } from '../../host/host.ts'
import { readCandidates } from '../../host/read/candidates.ts'
import { takeFitting } from './report-budget.ts'

export const inspectDisplacedPods = async (
  host: HostReader,
  { nodes }: InspectionParams<'displaced-pods'>,
): Promise<InspectionReport<'displaced-pods'>> => {
  const lessMb = new Map(nodes.map((node) => [node.name, node.lessMb]))
  const items = (await readCandidates(host)).flatMap((candidate) => {
    const node = candidate.node.metadata.name
    return findDisplacedPods(candidate, (lessMb.get(node) ?? 0) * MIB).map((pod) => ({
      pod: podNameOf(pod),
      node,
    }))
  })
  return { items: takeFitting(items) }
}
