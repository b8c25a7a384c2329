import { baseOf } from '../store/clusters.ts'
import type { ForecastRow } from '../store/forecasts.ts'
import type { World } from './world.ts'

/**
 * Whether another plan of the cluster was approved after this one was made. An approval stores the plan's
 * spec and choices as a whole, so approving this one would undo the other.
 */
export const isOutOfDate = ({ clusters, runs }: World, plan: ForecastRow): boolean => {
  const cluster = clusters.get(plan.cluster)
  if (plan.base !== null && plan.base !== baseOf(cluster)) return true
  // Times decide only without a revision: for plans of 0.1.0, and where the cluster came and went meanwhile.
  return (
    (plan.base === null || cluster === undefined) &&
    (runs.get(plan.cluster)?.startedAt ?? 0) > plan.created_at
  )
}
