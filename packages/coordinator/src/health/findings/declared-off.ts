import { createMessage, type Finding } from '@drover/protocol'
import { finding } from '../../core/planner/finding.ts'
import { declaredOffNodesOf } from '../../fleet/state/declared-off.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { nodeNameOfHost } from '../../fleet/state/host-name.ts'
import { memberHostsOf } from '../../fleet/state/queries.ts'
import type { ClusterRow } from '../../store/clusters.ts'

/** Reports each host that is declared off. It is information, because the host's loss has its own alert. */
export const findDeclaredOffHosts = (state: FleetState, cluster: ClusterRow): readonly Finding[] =>
  declaredOffNodesOf(state, cluster).flatMap(({ name, ready }) => {
    const { resolved } = cluster
    const host = memberHostsOf(state, resolved.roles).find((one) => nodeNameOfHost(resolved, one) === name)
    if (host === undefined) return []
    const code = ready ? 'finding.declared-off.returned' : 'finding.declared-off'
    return [finding('note', createMessage(code, { host: host.name }), [host.id])]
  })
