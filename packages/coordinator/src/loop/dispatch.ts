import { type Action, type ForAgent, say } from '@drover/protocol'
import { commit } from '../commit.ts'
import type { Context } from '../context.ts'
import { isBegun, transitionOrder } from '../core/run/order.ts'
import type { HubSession } from '../hub/index.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { readForecastHash } from '../store/forecasts.ts'
import type { OrderRow } from '../store/orders.ts'
import type { RunRow } from '../store/runs.ts'
import { type Fence, readFence } from '../store/settings.ts'
import { orderIncarnation } from '../world/later-incarnation.ts'
import { nameOf } from '../world/name-of.ts'
import { patchWorld } from '../world/patch-world.ts'
import { isCloned } from '../world/world.ts'
import { newOrder, orderText } from './new-order.ts'
import { isPaced } from './pace-members.ts'
import { takenBack } from './queued-orders.ts'

/**
 * How often, and for how long, a host reports its facts after it gets an order. Hosts report faster during
 * etcd membership changes.
 */
const PACE: ForAgent<'observe'> = { everyMs: 1000, forMs: 120_000 }

/**
 * The approved actions to turn into orders. `run` is null for actions that serve a request or routine
 * maintenance.
 */
export type Ordered = {
  readonly cluster: Pick<ClusterRow, 'name' | 'settled'>
  readonly run: RunRow | null
  readonly actions: readonly Action[]
  readonly by: string
}

const hashOf = async ({ db }: Context, run: RunRow | null): Promise<string | null> =>
  run === null ? null : readForecastHash(db, run.forecast)

/** New orders and the fences that they increment, which must be committed together. */
export type NewOrders = { readonly orders: readonly OrderRow[]; readonly fences: readonly Fence[] }

/**
 * Creates a signed order for each action. Call it while holding the lock, commit the result, then pass it to
 * `sendNewOrders`.
 */
export const makeOrders = async (context: Context, about: Ordered): Promise<NewOrders> => {
  const { cluster, run, actions, by } = about
  const forecast = actions.length === 0 ? null : await hashOf(context, run)
  const orders: OrderRow[] = []
  const fences = new Map<string, Fence>()
  for (const action of actions) {
    const resource = `host/${action.host}`
    const before = fences.get(resource)?.value ?? (await readFence(context.db, resource))
    const fence = { resource, value: before + 1 }
    fences.set(resource, fence)
    const order = await newOrder(context, {
      action,
      cluster: cluster.name,
      incarnation: orderIncarnation(context.world, cluster, action.host),
      run: run?.id ?? null,
      forecast,
      attempt: run?.attempts[action.key]?.sent ?? 1,
      requestedBy: by,
      fence,
    })
    orders.push(order)
  }
  return { orders, fences: [...fences.values()] }
}

/** Sends newly committed orders to their hosts. */
export const sendNew = async (context: Context, { orders }: NewOrders): Promise<void> => {
  for (const order of orders) await send(context, order)
}

/** Signs, commits and sends orders that come with no other change. */
export const dispatch = async (context: Context, about: Ordered): Promise<NewOrders> => {
  const made = await makeOrders(context, about)
  await commit(context, made)
  await sendNew(context, made)
  return made
}

/**
 * Sends an order if its host is connected; otherwise it is sent when the host reconnects. It is stored as
 * sent first, so a queued order is known never to have left and can be withdrawn. While two machines share
 * the host's key, nothing is sent or resent to either.
 */
export const send = async (context: Context, order: OrderRow): Promise<void> => {
  const session = context.hub().session(order.host)
  const host = context.world.hosts.get(order.host)
  if (session === undefined || session.state !== 'active' || host === undefined || isCloned(host)) return
  // A newly opened session may belong to a clone. The session's open handler checks that and then sends the
  // orders.
  if (context.world.live.get(order.host)?.boot !== bootOf(session)) return
  const sent: OrderRow = {
    ...order,
    state: transitionOrder(order.state, { kind: 'sent', at: context.now() }),
  }
  if (order.state.kind === 'queued') await keep(context, sent, 'order.sent')
  else patchWorld(context.world, { orders: [sent] })
  const written = session.send('order', orderText(order))
  Promise.all([written, isPaced(context, order.host) ? null : session.send('observe', PACE)]).catch(
    (error: unknown) => {
      context.log.warn(
        { host: order.host, order: order.id, error },
        'order not sent: it goes out when the host reconnects',
      )
    },
  )
}

/**
 * Returns an id that is unique to a boot of the host. The kernel's boot id alone is the same for two
 * containers on one machine.
 */
export const bootOf = ({ hello }: HubSession): string => `${hello.bootId} ${String(hello.bootCount)}`

/** Commits an order's state together with an event. */
const keep = (context: Context, order: OrderRow, code: 'order.sent' | 'order.overtaken'): Promise<void> => {
  const { kind, cluster, run } = order
  const host = nameOf(context.world, order.host)
  const events = [{ at: context.now(), cluster, host, run, said: say(code, { kind, host }) }]
  return commit(context, { orders: [order], events })
}

/**
 * Finds a newer open etcd membership change that has superseded this order, which its host hadn't started
 * yet.
 */
const overtakenBy = ({ world }: Context, order: OrderRow): OrderRow | undefined =>
  order.class !== 'membership' || isBegun(order.state) || order.state.kind === 'abandoned'
    ? undefined
    : [...world.orders.values()].find(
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
export const resend = async (context: Context, host: string): Promise<void> => {
  const open = [...context.world.orders.values()].filter(
    (order) => order.host === host && order.endedAt === null,
  )
  for (const order of open.toSorted((a, b) => a.createdAt - b.createdAt)) {
    const newer = overtakenBy(context, order)
    if (newer === undefined) await send(context, order)
    else await keep(context, takenBack(order, newer.id, context.now()), 'order.overtaken')
  }
}
