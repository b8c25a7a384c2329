import { type HostId, say } from '@drover/protocol'
import { commit } from '../commit.ts'
import type { Context } from '../context.ts'
import { isDisruptive } from '../core/planner/actions/action.ts'
import { deletionOf, leftBehind, restoreOf } from '../core/planner/requests.ts'
import { leftOut } from '../core/planner/servers/older-servers.ts'
import { orderDeadline } from '../core/run/order-deadline.ts'
import { ABANDON_REASONS, type AbandonReason, transitionOrder } from '../core/run/order.ts'
import type { OrderRow } from '../store/orders.ts'
import { nameOf } from '../world/name-of.ts'
import { openRequests, type World } from '../world/world.ts'
import { send } from './dispatch.ts'

/** An upload or a request waits this long for an unreachable host. Then another server may take it over. */
const UNREACHABLE_MS = 60_000

/**
 * Whether an approved plan has given up on the host: it was replaced, or a deletion or restore excludes it.
 */
const isLost = (world: World, name: string, host: HostId): boolean => {
  const settled = world.clusters.get(name)?.settled
  if (settled?.roles[host] === undefined || settled.lost?.[host] !== undefined) return true
  const approved = world.known.approved.get(name)?.content.requests ?? []
  const requests = openRequests(world, name).filter(({ id }) => approved.includes(id))
  return [...leftBehind(deletionOf({ requests })), ...leftOut(restoreOf({ requests }))].includes(host)
}

/** Why an order's host can't be waited for any longer, or null. */
const hostReason = ({ world, now }: Context, order: OrderRow): AbandonReason | null => {
  if (!world.hosts.has(order.host)) return 'removed'
  const live = world.live.get(order.host)
  if (live === undefined || live.online) return null
  if (isLost(world, order.cluster, order.host)) return 'lost'
  const canMove = order.run === null && !isDisruptive(order.class)
  return canMove && now() - (live.heardAt ?? live.onlineAt) > UNREACHABLE_MS ? 'unreachable' : null
}

/**
 * Returns the order as abandoned, or nothing if it is still awaited. A disruptive step that is merely late
 * may be running on an unreachable host. Its `endedAt` stays null, so the planner keeps counting it as the
 * cluster's one change until the host reports the result, is removed or is declared lost.
 */
const abandoned = (context: Context, order: OrderRow): OrderRow[] => {
  const at = context.now()
  const isLate = order.state.kind !== 'abandoned' && at > orderDeadline(order)
  const reason = hostReason(context, order) ?? (isLate ? 'deadline' : null)
  if (reason === null) return []
  const mayBeRunning = reason === 'deadline' && isDisruptive(order.class) && order.state.kind !== 'queued'
  const state = transitionOrder(order.state, { kind: 'abandoned', at, reason })
  return [{ ...order, state, endedAt: mayBeRunning ? null : at }]
}

const unended = ({ orders }: World): OrderRow[] =>
  [...orders.values()].filter(({ endedAt }) => endedAt === null)

/** Makes sure that every order ends: abandons those whose host is gone or whose deadline has passed. */
export const endOrders = async (context: Context): Promise<void> => {
  const { world } = context
  if (unended(world).length === 0) return
  await context.turn(async () => {
    const orders = unended(world).flatMap((order) => abandoned(context, order))
    const events = orders.flatMap(({ kind, cluster, run, state, host: id }) => {
      if (state.kind !== 'abandoned') return []
      const host = nameOf(world, id)
      const said = say('order.abandoned', { kind, host, why: ABANDON_REASONS[state.reason] })
      return [{ at: state.at, cluster, host, run, said }]
    })
    await commit(context, { orders, events })
    for (const { cluster } of orders) context.wake(cluster)
    // A connected host answers an expired order with its result or a refusal, and either ends it. An order
    // can still be queued for a connected host if the disk was full when it should have been sent.
    for (const order of unended(world))
      if (orders.includes(order) || order.state.kind === 'queued') await send(context, order)
  })
}
