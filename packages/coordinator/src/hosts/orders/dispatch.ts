import { createMessage } from '@drover/protocol'
import { commit } from '../../fleet/commit.ts'
import { isOrderStarted, transitionOrder } from '../../core/run/order.ts'
import { isRoutineOrder } from '../../core/run/routine.ts'
import { type HubSession, mayReceive } from '../../fleet/hub/index.ts'
import type { OrderRow } from '../../store/orders.ts'
import { isClusterOrder } from '../../fleet/state/orders.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { applyChanges } from '../../fleet/state/apply-changes.ts'
import { isCloned } from '../../fleet/state/queries.ts'
import { isSuperseded } from '../../fleet/state/recovery.ts'
import { encodeOrder } from './create-order.ts'
import type { Context, OrderDeps } from '../../fleet/context.ts'
import type { RunRow } from '../../store/runs.ts'
import { oldAgentError } from '../../core/planner/agent-support.ts'
import { commitOrderResult } from './handle-order-report.ts'
import type { HostRow } from '../../store/hosts.ts'

/**
 * Returns an unstarted order marked as superseded at `now`. `by` is the id of the run or order that replaces
 * it.
 */
const supersedeOrder = (order: OrderRow, by: string, now: number): OrderRow => ({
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

/**
 * Ends an order at once, so that nothing waits for it. One that was sent before the coordinator's upgrade may
 * be running, so it stays open until its host reports it or is updated.
 */
const refuseForOldAgent = async (context: OrderDeps, order: OrderRow, host: HostRow): Promise<void> => {
  if (order.state.kind !== 'queued') return
  const at = context.now()
  const { code, message } = oldAgentError(host)
  await commitOrderResult(context, { ...order, state: { kind: 'refused', at, code, message }, endedAt: at })
}

/**
 * Sends a step order if its host is connected; otherwise it is sent when the host reconnects. It is stored as
 * sent before sending, so an order that is still queued has never left and is safe to withdraw. Nothing is
 * sent while two machines share the host's key, or after another coordinator has taken over.
 */
export const sendOrder = async (context: OrderDeps, order: OrderRow): Promise<void> => {
  if (isSuperseded(context.state)) return
  const session = context.hub().session(order.host)
  const host = context.state.hosts.get(order.host)
  if (session === undefined || session.state !== 'active' || host === undefined || isCloned(host)) return
  // Skip a session whose boot id hasn't been recorded yet, because it may come from a cloned machine. The
  // handler for new sessions checks that, then sends the orders.
  if (context.state.live.get(order.host)?.boot !== hostBootIdOf(session)) return
  if (!mayReceive(session, order.kind)) return refuseForOldAgent(context, order, host)
  const sent: OrderRow = {
    ...order,
    state: transitionOrder(order.state, { kind: 'sent', at: context.now() }),
  }
  if (order.state.kind === 'queued') await commitOrderState(context, sent, 'order.sent')
  else applyChanges(context.state, { orders: [sent] })
  session.send('order', encodeOrder(order), { step: order.kind }).catch((error: unknown) => {
    context.log.warn(
      { host: order.host, order: order.id, error },
      'order not sent: it goes out when the host reconnects',
    )
  })
}

/**
 * Returns an id that is unique to a boot of the host. The kernel's boot id alone is the same for two
 * containers on one machine.
 */
export const hostBootIdOf = ({ hello }: Pick<HubSession, 'hello'>): string =>
  `${hello.bootId} ${String(hello.bootCount)}`

/** Commits an order's state, together with an event if it concerns a cluster and isn't routine. */
const commitOrderState = (
  context: OrderDeps,
  order: OrderRow,
  code: 'order.sent' | 'order.overtaken',
): Promise<void> => {
  const { kind, cluster, run } = order
  const host = hostNameOf(context.state, order.host)
  const events = [{ at: context.now(), cluster, host, run, said: createMessage(code, { kind, host }) }]
  return commit(context, {
    orders: [order],
    events: isClusterOrder(order) && !isRoutineOrder(order) ? events : [],
  })
}

/**
 * Finds a newer open etcd membership change that supersedes this one. An order that has started is never
 * superseded.
 */
const overtakenBy = ({ state }: OrderDeps, order: OrderRow): OrderRow | undefined =>
  order.class !== 'membership' || isOrderStarted(order.state) || order.state.kind === 'abandoned'
    ? undefined
    : [...state.orders.values()].find(
        (other) =>
          other.class === 'membership' &&
          other.cluster === order.cluster &&
          other.change !== order.change &&
          other.endedAt === null &&
          other.createdAt > order.createdAt,
      )

/**
 * Resends all open orders of a host; the agent answers known ones with their status. An etcd membership
 * change that a newer one has superseded is withdrawn instead, and planned again later.
 */
export const resendOpenOrders = async (context: OrderDeps, host: string): Promise<void> => {
  const open = context.state.orders.where('host', host).filter((order) => order.endedAt === null)
  for (const order of open.toSorted((a, b) => a.createdAt - b.createdAt)) {
    const newer = overtakenBy(context, order)
    if (newer === undefined) await sendOrder(context, order)
    else await commitOrderState(context, supersedeOrder(order, newer.id, context.now()), 'order.overtaken')
  }
}
