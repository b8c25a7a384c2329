import { createMessage, type Finding } from '@drover/protocol'
import { finding } from '../../core/planner/finding.ts'
import { withheldMbOf } from '../../core/planner/kubelet/memory-reserve.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { memberHostsOf } from '../../fleet/state/queries.ts'
import type { ClusterRow } from '../../store/clusters.ts'

/** Reports each host that has lost so much memory that its kubelet refuses Drover's reserve. */
export const findExcessiveReserves = (
  state: FleetState,
  { name, resolved }: ClusterRow,
): readonly Finding[] =>
  memberHostsOf(state, resolved.roles).flatMap(({ id, name: host, inventory }) => {
    const reserved = withheldMbOf(resolved, id)
    const memory = inventory.sections.hardware?.memoryMb ?? 0
    const message = createMessage('finding.reserve-exceeds-memory', { cluster: name, host, reserved, memory })
    return memory > 0 && reserved >= memory ? finding('asks', message, [id]) : []
  })
