import { addAbortListener } from 'node:events'
import { isOrderEnded, type OrderState } from '../../core/run/order.ts'
import type { Context } from '../../fleet/context.ts'
import { type OrderRow, readOrder } from '../../store/orders.ts'

type Deps = Pick<Context, 'db' | 'state'>

/** Finds an order, also if it has ended and left the state. */
export const findOrder = async ({ db, state }: Deps, id: string): Promise<OrderRow | null> =>
  state.orders.get(id) ?? readOrder(db, id)

/** Returns how an order has ended, or null while it is open. One that is no longer stored counts as abandoned. */
export const readOrderOutcome = async (context: Deps, id: string): Promise<OrderState | null> => {
  const order = await findOrder(context, id)
  if (order === null) return { kind: 'abandoned', at: 0, reason: 'removed' }
  return isOrderEnded(order.state) ? order.state : null
}

/**
 * Waits until an order has ended, and returns how. `expireOrders` ends it at its deadline at the latest. Once
 * the signal is aborted, as by `AbortSignal.timeout`, this throws its reason and the order stays open. Don't
 * call it while holding the lock.
 */
export const awaitOrder = async (context: Deps, id: string, signal: AbortSignal): Promise<OrderState> => {
  signal.throwIfAborted()
  const { promise, resolve, reject } = Promise.withResolvers<OrderState>()
  const watcher = (order: OrderRow): void => {
    if (order.id === id && isOrderEnded(order.state)) resolve(order.state)
  }
  const listener = addAbortListener(signal, () => reject(signal.reason))
  context.state.orderWatchers.add(watcher)
  // The order may have ended before the watcher was added.
  readOrderOutcome(context, id).then((outcome) => outcome !== null && resolve(outcome), reject)
  return promise.finally(() => {
    context.state.orderWatchers.delete(watcher)
    listener[Symbol.dispose]()
  })
}
