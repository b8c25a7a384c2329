import { type Finding, type PlannerInput, createMessage } from '@drover/protocol'
import { finding } from '../finding.ts'

/**
 * Warns that an etcd cluster that Drover stops managing takes no snapshots until k3s restarts, because k3s
 * reads its snapshot setting only at startup. SQLite gets no warning: k3s never snapshots it.
 */
export const checkClusterRelease = ({ resolved, spec: { cluster } }: PlannerInput): readonly Finding[] =>
  resolved.etcd === undefined ? [] : [finding('note', createMessage('finding.released', { cluster }))]
