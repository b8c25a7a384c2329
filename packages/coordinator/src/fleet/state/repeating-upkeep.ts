import { repeatsByItself } from '../../core/run/repeat-upkeep.ts'
import type { RunRow } from '../../store/runs.ts'
import type { FleetState } from './fleet-state.ts'
import { stepParamsOf } from './orders.ts'
import { openRunOf } from './queries.ts'
import { oldAddressesOf } from './new-addresses.ts'

/**
 * Returns the run in front if it is stopped upkeep that continues by itself. A restored database doesn't know
 * whether a person has cancelled its run since.
 */
export const repeatingUpkeepOf = (state: FleetState, cluster: string): RunRow | null => {
  const run = openRunOf(state, cluster)
  if (run === null || run.startedAt < (state.recovery.restore?.since ?? 0)) return null
  if (run.state.kind !== 'asking') return null
  const { upkeep } = state.clusters.get(cluster)?.resolved ?? {}
  const hasUpkeepLeft =
    (run.kind === 'spec' || run.kind === 'upkeep') &&
    (upkeep !== undefined || isMoveUnfinished(state, cluster))
  return repeatsByItself(run, (actionKey) => stepParamsOf({ actionKey }), hasUpkeepLeft) ? run : null
}

export const isMoveUnfinished = (state: FleetState, name: string): boolean => {
  const cluster = state.clusters.get(name)
  return cluster !== undefined && oldAddressesOf(state, cluster).size > 0
}
