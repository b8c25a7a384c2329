import { isStepKind, NO_CLUSTER, STEPS } from '@drover/protocol'
import type { OrderRow, OrderSummary } from '../../store/orders.ts'

/** No plan creates a background order, so the planner doesn't wait for it. */
export const isBackgroundOrder = ({ kind, run }: Pick<OrderRow, 'kind' | 'run'>): boolean =>
  run === null && isStepKind(kind) && STEPS[kind].background === true

/** An order that concerns no cluster has no events, and isn't shown as its host's current step. */
export const isClusterOrder = ({ cluster }: Pick<OrderRow, 'cluster'>): boolean => cluster !== NO_CLUSTER

/**
 * Parses a step's params from the end of its `actionKey`, which is where the database keeps them; no other
 * code reads them from there. Returns `{}` for a scheduled job, whose key ends with the job's id instead.
 */
export const stepParamsOf = ({ actionKey }: Pick<OrderSummary, 'actionKey'>): unknown => {
  const text = actionKey.slice(actionKey.indexOf('#') + 1)
  return text.startsWith('{') ? JSON.parse(text) : {}
}
