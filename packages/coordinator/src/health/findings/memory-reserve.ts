import { createMessage, type Finding } from '@drover/protocol'
import { firstReleaseWith } from '@drover/protocol/systems'
import { finding } from '../../core/planner/finding.ts'
import type { ClusterRow } from '../../store/clusters.ts'

/** Suggests `reserveMemory` until the spec sets that field either way, if its k3s supports it. */
export const findMissingMemoryReserve = ({ spec }: ClusterRow): readonly Finding[] =>
  spec.reserveMemory === undefined && firstReleaseWith('kubelet drop-ins', spec.k3s.version) === null
    ? [finding('note', createMessage('finding.no-memory-reserve'))]
    : []
