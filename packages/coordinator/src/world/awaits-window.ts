import { isWindow } from '../core/planner/upgrade/window.ts'
import type { World } from './world.ts'

/**
 * Whether a cluster's run is idle, waiting for its upgrade window. That can take days, so another plan may
 * supersede the run and then includes the upgrade itself.
 */
export const awaitsWindow = ({ runs, plans }: Pick<World, 'runs' | 'plans'>, cluster: string): boolean =>
  runs.get(cluster)?.state.kind === 'waiting' && plans.get(cluster)?.waits.some(isWindow) === true
