import { type Finding, type PlanInput, say } from '@drover/protocol'
import { finding } from './finding.ts'

/**
 * Warns that a released etcd cluster takes no snapshots until k3s restarts. k3s only snapshots etcd, and
 * reads that setting at startup.
 */
export const findReleased = ({ settled, spec: { cluster } }: PlanInput): readonly Finding[] =>
  settled.etcd === undefined ? [] : [finding('note', say('finding.released', { cluster }))]
