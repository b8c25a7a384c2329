import type { OrderSummary } from '../store/orders.ts'

/**
 * Returns the params of an order's action. The database has them only inside the action key, and this is the
 * only code that reads them from there. A scheduled job's key ends with the job's id instead, so it has
 * none.
 */
export const stepParamsOf = ({ actionKey }: Pick<OrderSummary, 'actionKey'>): unknown => {
  const text = actionKey.slice(actionKey.indexOf('#') + 1)
  return text.startsWith('{') ? JSON.parse(text) : {}
}
