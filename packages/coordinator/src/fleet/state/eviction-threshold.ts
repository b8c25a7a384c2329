import type { EvictionThreshold } from '@drover/protocol/systems'
import { evictionThresholdOf } from '../../core/planner/kubelet/disk-threshold.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'

export const evictionThresholdOfMember = (
  { spec, resolved }: ClusterRow,
  { id, name, facts }: HostRow,
): EvictionThreshold =>
  evictionThresholdOf(spec, {
    name,
    role: resolved.roles[id] ?? 'agent',
    keptArgs: facts?.value.facts.config?.kept?.['kubelet-arg'],
  })
