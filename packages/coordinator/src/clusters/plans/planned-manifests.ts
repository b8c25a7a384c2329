import type { Time } from '@drover/protocol'
import { type AddonManifest, desiredManifests } from '../../core/planner/addons/index.ts'
import { resolvedWithoutRemovedHosts } from '../../core/planner/cluster-state/without-removed-hosts.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { buildPlannerView } from '../../fleet/state/planner-view.ts'

/**
 * Returns the add-on manifests as the planner renders them now: without the hosts that have left, which stay
 * in the cluster's row until their removal is confirmed.
 */
export const plannedManifests = (
  state: FleetState,
  cluster: ClusterRow,
  now: Time,
): readonly AddonManifest[] => {
  if (cluster.resolved.leaving === undefined) return desiredManifests(cluster)
  const view = buildPlannerView(state, { cluster: cluster.name, hosts: 'members', now })
  return desiredManifests({ ...cluster, resolved: resolvedWithoutRemovedHosts({ ...cluster, view }) })
}
