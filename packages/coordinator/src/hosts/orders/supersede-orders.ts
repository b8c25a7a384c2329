import type { Context } from '../../fleet/context.ts'
import { transitionOrder } from '../../core/run/order.ts'
import type { OrderRow } from '../../store/orders.ts'
import type { RunRow } from '../../store/runs.ts'

/**
 * Returns an unstarted order marked as superseded at `now`. `by` is the id of the run or order that replaces
 * it.
 */
export const supersedeOrder = (order: OrderRow, by: string, now: number): OrderRow => ({
  ...order,
  state: transitionOrder(order.state, { kind: 'superseded', at: now, by }),
  endedAt: now,
})

/** Returns a run's unsent orders, marked as superseded by the run `by`. */
export const supersedeQueuedOrders = (
  context: Pick<Context, 'state' | 'now'>,
  run: RunRow,
  by: string,
): OrderRow[] =>
  [...context.state.orders.values()]
    .filter((order) => order.run === run.id && order.state.kind === 'queued')
    .map((order) => supersedeOrder(order, by, context.now()))
