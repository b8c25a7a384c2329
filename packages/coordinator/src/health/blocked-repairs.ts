import { type Finding, createMessage } from '@drover/protocol'
import type { ClusterRow } from '../store/clusters.ts'
import { policyFailure } from '../state/tasks.ts'
import { memberHostsOf, type FleetState } from '../state/fleet-state.ts'

/** Reports each offline server that automatic repair failed to replace, so that the operator can do it. */
export const findBlockedRepairs = (state: FleetState, cluster: ClusterRow): readonly Finding[] => {
  const why = policyFailure(state, 'repair', cluster.name)
  if (why === undefined) return []
  const { roles } = cluster.settled
  return memberHostsOf(state, roles)
    .filter(({ id }) => roles[id] === 'server' && state.live.get(id)?.online !== true)
    .map(({ id, name }) => ({
      level: 'asks',
      said: createMessage('finding.repair-blocked', { host: name, why }),
      on: [id],
    }))
}
