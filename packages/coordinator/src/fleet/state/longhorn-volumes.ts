import type { ClusterRow } from '../../store/clusters.ts'
import type { FleetState } from './fleet-state.ts'
import { memberHostsOf } from './queries.ts'

/** Returns the Longhorn volumes in the newest inventory that lists any. It names only the first few. */
export const knownLonghornVolumesOf = (state: FleetState, { resolved }: ClusterRow) => {
  const groups =
    memberHostsOf(state, resolved.roles)
      .map(({ inventory }) => inventory)
      .filter(({ sections }) => sections.state?.traits?.longhornVolumes !== undefined)
      .toSorted((a, b) => (b.seenAt['state'] ?? 0) - (a.seenAt['state'] ?? 0))[0]?.sections.state?.traits
      ?.longhornVolumes ?? []
  return {
    count: groups.reduce((sum, { count }) => sum + count, 0),
    names: groups.flatMap(({ names }) => names).slice(0, 20),
  }
}
