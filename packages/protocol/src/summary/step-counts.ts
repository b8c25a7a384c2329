import type { RunResponse } from '../resources/run.ts'

/** Counts a run's finished steps. Kubeconfig requests served during the run are not part of it. */
export const countDoneSteps = (run: RunResponse): number =>
  run.orders.filter((order) => order.state === 'done' && order.kind !== 'kubeconfig.read').length

/** Returns a run's total number of steps, which can exceed the plan's if host reports called for more. */
export const countTotalSteps = (run: RunResponse): number => Math.max(run.planned, countDoneSteps(run))
