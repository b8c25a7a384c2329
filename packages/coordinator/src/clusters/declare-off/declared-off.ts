import { Capability, type ObservedNode } from '@drover/protocol'
import type { ClusterRow } from '../../store/clusters.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { isHostOnline, serverIdsIn } from '../../fleet/state/queries.ts'

/**
 * Returns the Nodes whose hosts are declared off. Only the Nodes record that, so it comes from the newest
 * list of an online server whose Drover agent reports it.
 */
export const declaredOffNodesOf = (state: FleetState, { resolved }: ClusterRow): readonly ObservedNode[] => {
  const [newest] = serverIdsIn(resolved.roles)
    .flatMap((id) => state.hosts.get(id) ?? [])
    .filter((host) => host.capability >= Capability.outOfService && isHostOnline(state, host))
    .flatMap(({ facts }) => (facts?.value.cluster?.nodes ? [facts] : []))
    .toSorted((a, b) => b.seenAt - a.seenAt)
  return Object.values(newest?.value.cluster?.nodes ?? {}).filter(({ declaredOff }) => declaredOff === true)
}
