import { forecast } from '../../../packages/coordinator/src/core/loop/forecast.ts'
import { leftBy, startRun } from '../../../packages/coordinator/src/core/run/run.ts'
import { hostOf } from './joins.ts'
import { inputOf } from './observe.ts'
import { type LoopWorld, nextId, note, type WorldCluster } from './world.ts'

/**
 * Starts a run for hosts that the last run skipped and that are online again, as the coordinator does.
 * Returns true if a run started.
 */
export const catchUp = (world: LoopWorld, cluster: WorldCluster): boolean => {
  const { run, settled } = cluster
  const back = run === null ? [] : leftBy(run).flatMap((id) => hostOf(world, id) ?? [])
  const names = back.filter(({ online }) => online).map(({ name }) => name)
  if (settled === null || names.length === 0) return false
  const predicted = forecast({ ...inputOf(world, cluster, settled), requests: [] })
  note(world, `${cluster.name}: ${names.join(', ')} is back, a run begins`)
  Object.assign(cluster, { forecast: predicted, run: startRun(nextId(world, 'run'), 'the stored bytes') })
  return true
}
