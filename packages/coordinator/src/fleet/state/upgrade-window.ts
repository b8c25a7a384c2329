import { isWindowWait } from '../../core/planner/upgrade/maintenance-window.ts'
import type { FleetState } from './fleet-state.ts'

/**
 * Whether a cluster's run is idle, waiting for its upgrade window. That can take days, so another plan may
 * supersede the run and then includes the upgrade itself.
 */
export const isWaitingForUpgradeWindow = (
  { runs, plans }: Pick<FleetState, 'runs' | 'plans'>,
  cluster: string,
): boolean =>
  runs.get(cluster)?.state.kind === 'waiting' && plans.get(cluster)?.waits.some(isWindowWait) === true
