import { type Finding, type PlannerInput, createMessage } from '@drover/protocol'
import { finding } from '../finding.ts'

/**
 * Warns that a released etcd cluster takes no snapshots until k3s restarts. k3s only snapshots etcd, and
 * reads that setting at startup.
 */
export const checkClusterRelease = ({
  settled: resolved,
  spec: { cluster },
}: PlannerInput): readonly Finding[] =>
  resolved.etcd === undefined ? [] : [finding('note', createMessage('finding.released', { cluster }))]
