import { Capability, type ObservedNode } from '@drover/protocol'
import type { ClusterRow } from '../../store/clusters.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { isHostOnline, serverIdsIn } from '../../fleet/state/queries.ts'

/**
 * Returns the Nodes whose hosts are declared off. That state is recorded only on the Nodes, so it is read
 * from the newest Node list of an online server whose Drover agent is new enough to report it.
 */
export const declaredOffNodesOf = (state: FleetState, { resolved }: ClusterRow): readonly ObservedNode[] => {
  const [newest] = serverIdsIn(resolved.roles)
    .flatMap((id) => state.hosts.get(id) ?? [])
    .filter((host) => host.capability >= Capability.outOfService && isHostOnline(state, host))
    .flatMap(({ facts }) => (facts?.value.cluster?.nodes ? [facts] : []))
    .toSorted((a, b) => b.seenAt - a.seenAt)
  return Object.values(newest?.value.cluster?.nodes ?? {}).filter(({ declaredOff }) => declaredOff === true)
}
