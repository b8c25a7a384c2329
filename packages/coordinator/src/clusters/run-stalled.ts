import type { Time } from '@drover/protocol'
import { isWaitingForUpgradeWindow } from '../fleet/state/upgrade-window.ts'
import type { FleetState } from '../fleet/state/fleet-state.ts'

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
