import type { OrderSummary } from '../../store/orders.ts'

/**
 * Parses a step's params from the end of its `actionKey`, which is where the database keeps them; no other
 * code reads them from there. Returns `{}` for a scheduled job, whose key ends with the job's id instead.
 */
export const stepParamsOf = ({ actionKey }: Pick<OrderSummary, 'actionKey'>): unknown => {
  const text = actionKey.slice(actionKey.indexOf('#') + 1)
  return text.startsWith('{') ? JSON.parse(text) : {}
}
