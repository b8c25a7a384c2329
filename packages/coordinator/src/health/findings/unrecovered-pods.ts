import { type Finding, createMessage } from '@drover/protocol'
import type { ClusterRow } from '../../store/clusters.ts'
import { memberHostsOf, type FleetState } from '../../fleet/state/fleet-state.ts'

/**
 * Reports each host whose pods haven't recovered after its upgrade. This is needed because an upgrade ends
 * without waiting for the last host's pods.
 */
export const findUnrecoveredPods = (
  state: FleetState,
  { resolved: { roles } }: ClusterRow,
): readonly Finding[] =>
  memberHostsOf(state, roles).flatMap(({ id, name, facts }): Finding[] => {
    const pods = facts?.value.facts.latePods ?? []
    const message = createMessage('finding.late-pods', { host: name, pods: pods.join(', ') })
    return pods.length === 0 ? [] : [{ level: 'asks', said: message, on: [id] }]
  })
