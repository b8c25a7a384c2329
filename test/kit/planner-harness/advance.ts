import { executeDueOrders } from './execute-orders.ts'
import { startCatchUpRun } from './catch-up.ts'
import { dropConfirmedOrders, reportHostFacts } from './observe.ts'
import { reconcileHarnessCluster } from './round.ts'
import { assignVirtualIp } from './assign-vip.ts'
import type { PlannerHarness } from './harness.ts'

const TICK_MS = 5_000

/**
 * Advances time in 5 s ticks. In each tick, due steps finish, hosts report their state, and the planner runs
 * once per cluster. Stops early when nothing is left to do, unless `runFullTime` is set.
 */
export const advanceHarness = (harness: PlannerHarness, ms: number, runFullTime = false): void => {
  const end = harness.now + ms
  for (;;) {
    executeDueOrders(harness)
    assignVirtualIp(harness)
    reportHostFacts(harness)
    dropConfirmedOrders(harness)
    const busy = [...harness.clusters.values()]
      .map((cluster) => reconcileHarnessCluster(harness, cluster) || startCatchUpRun(harness, cluster))
      .some(Boolean)
    if ((!busy && !runFullTime) || harness.now >= end) return
    harness.now += TICK_MS
  }
}
