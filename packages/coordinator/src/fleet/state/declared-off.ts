import { type ObservedNode, isBelowFloor } from '@drover/protocol'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { FleetState } from './fleet-state.ts'
import { nodeNameOfHost } from './host-name.ts'
import { isHostOnline, serverIdsIn } from './queries.ts'

/**
 * Returns the Nodes whose hosts are declared off. That state is recorded only on the Nodes, so it is read
 * from the newest Node list of an online server whose Drover agent isn't below the floor.
 */
export const declaredOffNodesOf = (state: FleetState, { resolved }: ClusterRow): readonly ObservedNode[] => {
  const [newest] = serverIdsIn(resolved.roles)
    .flatMap((id) => state.hosts.get(id) ?? [])
    .filter((host) => !isBelowFloor(host) && isHostOnline(state, host))
    .flatMap(({ facts }) => (facts?.value.cluster?.nodes ? [facts] : []))
    .toSorted((a, b) => b.seenAt - a.seenAt)
  return Object.values(newest?.value.cluster?.nodes ?? {}).filter(({ declaredOff }) => declaredOff === true)
}

/** A host that is back doesn't count, although its Node keeps the taint for a moment. */
export const isDeclaredOff = (state: FleetState, cluster: ClusterRow, host: HostRow | undefined): boolean =>
  host !== undefined &&
  !isHostOnline(state, host) &&
  declaredOffNodesOf(state, cluster).some(({ name }) => name === nodeNameOfHost(cluster.resolved, host))
