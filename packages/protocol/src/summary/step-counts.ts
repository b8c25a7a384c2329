import type { RunResponse } from '../resources/run.ts'

/** Counts a run's finished steps. Kubeconfig requests served during the run are not part of it. */
export const countDoneSteps = (run: RunResponse): number =>
  run.orders.filter((order) => order.state === 'done' && order.kind !== 'kubeconfig.read').length

/**
 * Returns a run's total number of steps. Host reports can call for more than the plan lists, and a run that
 * is done may have needed fewer.
 */
export const countTotalSteps = (run: RunResponse): number =>
  Math.max(run.state === 'done' ? 0 : run.planned, countDoneSteps(run))
