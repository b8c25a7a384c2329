import type { Plan } from '@drover/protocol'
import type { Goal } from '../../core/planner/cluster-state/resolve-input.ts'
import { appliesSpec } from '../../core/run/purpose.ts'
import type { PlanningDeps } from '../../fleet/context.ts'
import { findPlan } from '../../store/plans.ts'
import { readRuns, type RunRow } from '../../store/runs.ts'

type Deps = Pick<PlanningDeps, 'db' | 'state'>

const MAX_RUNS = 50

/**
 * A person's plan finishes an earlier move or replacement along with its own, unless that was stopped by
 * hand.
 */
const isOnlyUpkeep = ({ origin, state }: RunRow, plan: Plan | null): boolean =>
  (origin === 'follow-addresses' || origin === 'repair' || plan?.recovery !== undefined) &&
  state.kind !== 'paused' &&
  state.kind !== 'cancelled'

/** Reads the runs that applied a cluster's spec, newest first, back to the last that did so fully. */
export const readRunsSinceApplied = async (db: Deps['db'], cluster: string): Promise<readonly RunRow[]> => {
  const runs = (await readRuns(db, { cluster, limit: MAX_RUNS })).filter(({ kind }) => appliesSpec(kind))
  return runs.slice(0, runs.findIndex(({ state }) => state.kind === 'done') + 1)
}

type Purpose = { readonly isUpkeep?: true; readonly unasked?: true | undefined }

/** Reads how far a cluster's spec is applied. */
export const readGoal = async (
  { db, state }: Deps,
  cluster: string,
  { isUpkeep, unasked }: Purpose,
): Promise<Goal> => {
  const reached = { isUnfinished: false, isUpkeepAlone: false, earlier: [] }
  const run = state.specRuns.get(cluster)
  if (run === undefined || run.state.kind === 'done') return reached
  if (unasked !== true && isOnlyUpkeep(run, await findPlan(db, run.planId))) return reached
  const runs = await readRunsSinceApplied(db, cluster)
  const earlier = await Array.fromAsync(runs.slice(1), (one) => findPlan(db, one.planId))
  return {
    isUnfinished: true,
    isUpkeepAlone: isUpkeep === true,
    earlier: earlier.filter((plan) => plan !== null),
  }
}
