import type { RunShown } from '../resources/run.ts'

/** Counts a run's finished steps. Kubeconfig requests served during the run are not part of it. */
export const stepsDone = (run: RunShown): number =>
  run.orders.filter((order) => order.state === 'done' && order.kind !== 'kubeconfig.read').length

/** Returns a run's total number of steps, which can exceed the plan's if host reports called for more. */
export const stepsOf = (run: RunShown): number => Math.max(run.planned, stepsDone(run))
