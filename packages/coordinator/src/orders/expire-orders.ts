import { type HostId, createMessage } from '@drover/protocol'
import { commit } from '../context/commit.ts'
import type { ChangeDeps, Context, PlanningDeps } from '../context/context.ts'
import { isDisruptive } from '../core/planner/actions/action.ts'
import { deletionRequestOf, hostsSkippedByDeletion, restoreRequestOf } from '../core/planner/requests.ts'
import { hostsSkippedByRestore } from '../core/planner/cluster-state/old-members.ts'
import { orderDeadline } from '../core/run/order-deadline.ts'
import { ABANDON_REASONS, type AbandonReason, transitionOrder } from '../core/run/order.ts'
import type { OrderRow } from '../store/orders.ts'
import { hostNameOf } from '../state/host-name.ts'
import { openRequests, type FleetState } from '../state/fleet-state.ts'
import { sendOrder } from './dispatch.ts'

type Deps = ChangeDeps & PlanningDeps & Pick<Context, 'epoch' | 'log' | 'hub'>

/** An upload or a request waits this long for an unreachable host. Then another server may take it over. */
const UNREACHABLE_MS = 60_000

/** Whether an approved plan has given up on the host: it was replaced, or a deletion or restore excludes it. */
const isLost = (state: FleetState, name: string, host: HostId): boolean => {
  const resolved = state.clusters.get(name)?.settled
  if (resolved?.roles[host] === undefined || resolved.lost?.[host] !== undefined) return true
  const approved = state.cache.approved.get(name)?.content.requests ?? []
  const requests = openRequests(state, name).filter(({ id }) => approved.includes(id))
  return [
    ...hostsSkippedByDeletion(deletionRequestOf({ requests })),
    ...hostsSkippedByRestore(restoreRequestOf({ requests })),
  ].includes(host)
}

/** Why an order's host can't be waited for any longer, or null. */
const hostAbandonReason = ({ state, now }: Deps, order: OrderRow): AbandonReason | null => {
  if (!state.hosts.has(order.host)) return 'removed'
  const live = state.live.get(order.host)
  if (live === undefined || live.online) return null
  if (isLost(state, order.cluster, order.host)) return 'lost'
  const canMove = order.run === null && !isDisruptive(order.class)
  return canMove && now() - (live.lastMessageAt ?? live.onlineAt) > UNREACHABLE_MS ? 'unreachable' : null
}

/**
 * Returns the order as abandoned, or nothing if it is still awaited. A disruptive step that is merely late
 * may be running on an unreachable host. Its `endedAt` stays null, so the planner keeps counting it as the
 * cluster's one change until the host reports the result, is removed or is declared lost.
 */
const abandonIfDue = (context: Deps, order: OrderRow): OrderRow[] => {
  const at = context.now()
  const isLate = order.state.kind !== 'abandoned' && at > orderDeadline(order)
  const reason = hostAbandonReason(context, order) ?? (isLate ? 'deadline' : null)
  if (reason === null) return []
  const mayBeRunning = reason === 'deadline' && isDisruptive(order.class) && order.state.kind !== 'queued'
  const state = transitionOrder(order.state, { kind: 'abandoned', at, reason })
  return [{ ...order, state, endedAt: mayBeRunning ? null : at }]
}

const unfinishedOrders = ({ orders }: FleetState): OrderRow[] =>
  [...orders.values()].filter(({ endedAt }) => endedAt === null)

/** Makes sure that every order ends: abandons those whose host is gone or whose deadline has passed. */
export const expireOrders = async (context: Deps): Promise<void> => {
  const { state: fleet } = context
  if (unfinishedOrders(fleet).length === 0) return
  await context.withLock(async () => {
    const orders = unfinishedOrders(fleet).flatMap((order) => abandonIfDue(context, order))
    const events = orders.flatMap(({ kind, cluster, run, state, host: id }) => {
      if (state.kind !== 'abandoned') return []
      const host = hostNameOf(fleet, id)
      const message = createMessage('order.abandoned', { kind, host, why: ABANDON_REASONS[state.reason] })
      return [{ at: state.at, cluster, host, run, said: message }]
    })
    await commit(context, { orders, events })
    for (const { cluster } of orders) context.wake(cluster)
    // A connected host answers an expired order with its result or a refusal, and either ends it. An order
    // can still be queued for a connected host if the disk was full when it should have been sent.
    for (const order of unfinishedOrders(fleet))
      if (orders.includes(order) || order.state.kind === 'queued') await sendOrder(context, order)
  })
}
