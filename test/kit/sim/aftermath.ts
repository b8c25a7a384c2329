import { snapshotOfRequest } from '@drover/protocol'
import { askSnapshot } from '../../../packages/coordinator/src/loop/snapshot-requests.ts'
import { isApiReady } from './k3s.ts'
import type { Site } from './site.ts'

/** The snapshot interval. Host schedules aren't simulated, so each period starts with a snapshot request. */
const PERIOD_MS = 60_000

/**
 * Invariant: once faults have stopped, a new snapshot of a working cluster reaches the coordinator within two
 * periods.
 */
export const checkBackupsArrive = async ({ world, coordinator }: Site): Promise<readonly string[]> => {
  if (!world.machines.some((machine) => isApiReady(world, machine))) return []
  const backups = () =>
    [...(coordinator()?.context.world.copies.values() ?? [])].map(({ snapshot }) => snapshot.name)
  const asked: string[] = []
  const hasArrived = () => backups().some((name) => asked.includes(name))
  for (let period = 0; period < 2; period += 1) {
    await world.atCoordinator(async (context) => {
      const cluster = context.world.clusters.get('home')
      if (cluster !== undefined)
        asked.push(snapshotOfRequest((await askSnapshot(context, cluster, 'schedule')).id))
    })
    if (await world.timeline.runUntil(hasArrived, PERIOD_MS)) return []
  }
  return ['no new snapshot reaches the coordinator within two periods']
}

/** Invariant: no order stays open. */
export const checkOrdersEnd = async ({ world, coordinator }: Site): Promise<readonly string[]> => {
  const open = () =>
    [...(coordinator()?.context.world.orders.values() ?? [])].filter(({ endedAt }) => endedAt === null)
  await world.timeline.runUntil(() => coordinator() !== null && open().length === 0, 2 * PERIOD_MS)
  return open().map(({ kind, state }) => `an order ${kind} stays open (${state.kind})`)
}
