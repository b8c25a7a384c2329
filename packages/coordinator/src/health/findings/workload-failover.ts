import { createMessage, type Finding } from '@drover/protocol'
import { finding } from '../../core/planner/finding.ts'
import type { ClusterRow } from '../../store/clusters.ts'

/** Names the spec line that keeps applications answering, until a spec with several hosts has chosen. */
export const findMissingWorkloadFailover = ({ spec, resolved }: ClusterRow): readonly Finding[] =>
  spec.workloadFailover === undefined && Object.keys(resolved.roles).length > 1
    ? [finding('note', createMessage('finding.no-workload-failover'))]
    : []
