import type { Time } from '@drover/protocol'
import { awaitsWindow } from './awaits-window.ts'
import type { World } from './world.ts'

const STALLED_AFTER_MS = 60_000

/**
 * Whether a cluster's active run is making no progress: it waits for its upgrade window, or has waited for a
 * minute with no step running on a connected host. That can last long, so backups continue meanwhile.
 */
export const isRunStalled = (world: World, cluster: string, now: Time): boolean => {
  if (awaitsWindow(world, cluster)) return true
  const since = [...(world.waiting.get(cluster)?.values() ?? [])]
  return (
    since.some((at) => now - at > STALLED_AFTER_MS) &&
    [...world.orders.values()].every(
      (order) =>
        order.cluster !== cluster ||
        order.run === null ||
        order.endedAt !== null ||
        world.live.get(order.host)?.online !== true,
    )
  )
}
