import { carryOut } from './carry-out.ts'
import { catchUp } from './catch-up.ts'
import { closeOrders, report } from './observe.ts'
import { runRound } from './round.ts'
import { shareAddress } from './share-address.ts'
import type { LoopWorld } from './world.ts'

const TURN_MS = 5_000

/**
 * Advances time in 5 s ticks. In each tick orders finish, hosts report facts, and each cluster plans a round.
 * Stops early when nothing is left to do, unless `runFullTime` is set.
 */
export const advance = (world: LoopWorld, ms: number, isPatient = false): void => {
  const end = world.now + ms
  for (;;) {
    carryOut(world)
    shareAddress(world)
    report(world)
    closeOrders(world)
    const busy = [...world.clusters.values()]
      .map((cluster) => runRound(world, cluster) || catchUp(world, cluster))
      .some(Boolean)
    if ((!busy && !isPatient) || world.now >= end) return
    world.now += TURN_MS
  }
}
