import type { RunShown } from '../resources/run.ts'

/** How many steps of a run are done. A kubeconfig that somebody asked for meanwhile is no step of it. */
export const stepsDone = (run: RunShown): number =>
  run.orders.filter((order) => order.state === 'done' && order.kind !== 'kubeconfig.read').length

/** The steps of a run: what hosts said meanwhile may have asked for more than its plan has. */
export const stepsOf = (run: RunShown): number => Math.max(run.planned, stepsDone(run))
