import type { Time } from '@drover/protocol'
import { isWindowWait } from '../../core/planner/upgrade/maintenance-window.ts'
import { activeRunOf } from './queries.ts'
import type { FleetState } from './fleet-state.ts'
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

/** Whether a run is open, or has failed and waits for a person to retry or cancel it. */
export const hasUnfinishedRun = ({ runs, specRuns }: FleetState, cluster: string): boolean =>
  [runs.get(cluster), specRuns.get(cluster)].some(
    (run) => run !== undefined && (run.endedAt === null || run.state.kind === 'failed'),
  )

const STALLED_AFTER_MS = 60_000

/**
 * Whether a cluster's active run is making no progress: it waits for its upgrade window, or has waited for a
 * minute with no step running on a connected host. That can last long, so backups continue meanwhile.
 */
export const isRunStalled = (state: FleetState, cluster: string, now: Time): boolean => {
  if (isWaitingForUpgradeWindow(state, cluster)) return true
  const since = [...(state.waiting.get(cluster)?.values() ?? [])]
  return (
    since.some((at) => now - at > STALLED_AFTER_MS) &&
    state.orders
      .where('cluster', cluster)
      .every(
        (order) =>
          order.run === null || order.endedAt !== null || state.live.get(order.host)?.online !== true,
      )
  )
}
