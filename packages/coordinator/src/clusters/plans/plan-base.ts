import { planBaseVersionOf } from '../../store/clusters.ts'
import type { PlanRow } from '../../store/plans.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

/**
 * Whether another plan for the cluster was approved after this one was created. An approval stores the plan's
 * whole spec and resolved config, so approving this one would undo the other.
 */
export const isPlanOutOfDate = ({ clusters, runs }: FleetState, plan: PlanRow): boolean => {
  const cluster = clusters.get(plan.cluster)
  if (plan.base !== null && plan.base !== planBaseVersionOf(cluster)) return true
  // Compare timestamps only if revisions can't be compared: Drover 0.1.0 stored the plan without one, or the
  // cluster was created and deleted meanwhile.
  return (
    (plan.base === null || cluster === undefined) &&
    (runs.get(plan.cluster)?.startedAt ?? 0) > plan.created_at
  )
}
