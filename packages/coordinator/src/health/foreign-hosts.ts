import { COORDINATOR_LOCATION, type DrillResult } from '@drover/protocol/backups'
import type { ClusterRow } from '../store/clusters.ts'
import type { FleetState } from '../fleet/state/fleet-state.ts'
import { memberHostsOf } from '../fleet/state/queries.ts'

/** Replaces the name of a host outside a cluster in what that cluster's own tokens may read. */
export const FOREIGN_HOST = 'a host outside the cluster'

/** Removes from a drill's result the name of a host that stores the backup without being a member. */
export const withoutForeignHost = (
  state: FleetState,
  cluster: ClusterRow,
  drill: DrillResult,
): DrillResult => {
  const { location, reason } = drill
  const isKnown =
    location === COORDINATOR_LOCATION ||
    state.backupLocations.has(`target/${location}`) ||
    memberHostsOf(state, cluster.resolved.roles).some(({ name }) => name === location)
  if (isKnown) return drill
  const words = reason?.split(/([\w-]+)/).map((word) => (word === location ? FOREIGN_HOST : word))
  return { ...drill, location: FOREIGN_HOST, reason: words?.join('') ?? null }
}
