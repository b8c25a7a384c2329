import { isWindowWait } from '../../core/planner/upgrade/maintenance-window.ts'
import { activeRunOf, type FleetState } from './fleet-state.ts'
import type { RunRow } from '../../store/runs.ts'

/**
 * Whether a cluster's run is idle, waiting for its upgrade window. That can take days, so another plan may
 * supersede the run and then includes the upgrade itself.
 */
export const isWaitingForUpgradeWindow = (
  { runs, plans }: Pick<FleetState, 'runs' | 'plans'>,
  cluster: string,
): boolean =>
  runs.get(cluster)?.state.kind === 'waiting' && plans.get(cluster)?.waits.some(isWindowWait) === true

/** Returns the cluster's active run, unless that is only waiting for its upgrade window. */
export const workingRunOf = (state: Pick<FleetState, 'runs' | 'plans'>, cluster: string): RunRow | null =>
  isWaitingForUpgradeWindow(state, cluster) ? null : activeRunOf(state, cluster)
