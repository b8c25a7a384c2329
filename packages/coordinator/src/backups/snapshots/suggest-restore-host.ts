import { compareNames } from '@drover/protocol'
import { serverIdsOf } from './restore-candidates.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { clusterOfHost, type FleetState, isCloned, isHostOnline } from '../../fleet/state/fleet-state.ts'

/** True if none of a cluster's servers is connected. */
export const hasNoServerOnline = (state: FleetState, cluster: ClusterRow): boolean =>
  serverIdsOf(cluster).every((id) => state.live.get(id)?.online !== true)

/**
 * Returns the name of a connected host that `--onto` accepts, or null. The cluster's own agents come first,
 * because they have its k3s binary and images. `taken` names the hosts that are suggested for other
 * clusters.
 */
export const suggestRestoreHost = (
  state: FleetState,
  { name, resolved }: ClusterRow,
  taken: ReadonlySet<string> = new Set(),
): string | null => {
  const usable = [...state.hosts.values()]
    .filter(
      (host) =>
        host.state === 'active' && isHostOnline(state, host) && !isCloned(host) && !taken.has(host.name),
    )
    .filter(({ role, clusterLimit }) => role !== 'agent' && (clusterLimit ?? name) === name)
    .toSorted((a, b) => compareNames(a.name, b.name))
  const host =
    usable.find(({ id }) => resolved.roles[id] === 'agent') ??
    usable.find(
      ({ id, facts }) => clusterOfHost(state, id) === null && (facts?.value.facts.claim ?? null) === null,
    )
  return host?.name ?? null
}
