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

/** While an order is carried out its host says how it is so often, in ms; sooner where members of etcd change. */
const PACE: ForAgent<'observe'> = { everyMs: 1000, forMs: 120_000 }

/**
 * What is ordered: actions that were allowed, and the run that counts them (null: they serve a request, or
 * upkeep).
 */
export type Ordered = {
  readonly cluster: Pick<ClusterRow, 'name' | 'settled'>
  readonly run: RunRow | null
  readonly actions: readonly Action[]
  readonly by: string
}

const hashOf = async ({ db }: Context, run: RunRow | null): Promise<string | null> =>
  run === null ? null : readForecastHash(db, run.forecast)

/** New orders, and the fences that they raise: to be committed together. */
export type NewOrders = { readonly orders: readonly OrderRow[]; readonly fences: readonly Fence[] }

/** Signs an order for each action. Call it in a turn; after their commit they go to `sendNew`. */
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

/** Gives new orders, which are committed, to their hosts. */
export const sendNew = async (context: Context, { orders }: NewOrders): Promise<void> => {
  for (const order of orders) await send(context, order)
}

/** Orders what changes nothing else: signs, commits, sends. */
export const dispatch = async (context: Context, about: Ordered): Promise<NewOrders> => {
  const made = await makeOrders(context, about)
  await commit(context, made)
  await sendNew(context, made)
  return made
}

/**
 * Gives an order to its host where that is connected; otherwise it goes out when the host is back. That it is
 * given away is stored first: an order that is still queued has never left, so that it can be taken back.
 * While two machines hold the host's key neither gets anything, not even what one of them has had before.
 */
export const send = async (context: Context, order: OrderRow): Promise<void> => {
  const session = context.hub().session(order.host)
  const host = context.world.hosts.get(order.host)
  if (session === undefined || session.state !== 'active' || host === undefined || isCloned(host)) return
  // A session that has just opened may be a copy's: it is looked at in a turn of its own, and gets its orders
  // there.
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

/** What tells one boot from another: the kernel's id alone does not tell two containers of one machine apart. */
export const bootOf = ({ hello }: HubSession): string => `${hello.bootId} ${String(hello.bootCount)}`

/** Commits where an order stands, and tells it. */
const keep = (context: Context, order: OrderRow, code: 'order.sent' | 'order.overtaken'): Promise<void> => {
  const { kind, cluster, run } = order
  const host = nameOf(context.world, order.host)
  const events = [{ at: context.now(), cluster, host, run, said: say(code, { kind, host }) }]
  return commit(context, { orders: [order], events })
}

/**
 * A newer change of etcd's members that is under way, where the host was given up before it began with this
 * one.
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
 * Sends every order of a host that has not ended: the agent answers those it knows with where they stand. A
 * change of members that another one has overtaken meanwhile is taken back instead, and planned anew in its
 * turn.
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
