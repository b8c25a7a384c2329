import { type Action, type ToAgentBody, createMessage, NO_CLUSTER } from '@drover/protocol'
import { commit } from '../../fleet/commit.ts'
import type { CommitDeps, Context, PlanningDeps } from '../../fleet/context.ts'
import { isOrderStarted, transitionOrder } from '../../core/run/order.ts'
import type { HubSession } from '../../fleet/hub/index.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { readPlanHash } from '../../store/plans.ts'
import type { OrderRow } from '../../store/orders.ts'
import type { RunRow } from '../../store/runs.ts'
import { type Fence, readFence } from '../../store/settings.ts'
import { isClusterOrder } from '../../fleet/state/background-orders.ts'
import { orderIncarnation } from '../../fleet/state/host-incarnation.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { patchState } from '../../fleet/state/patch-state.ts'
import { isCloned } from '../../fleet/state/fleet-state.ts'
import { isSuperseded } from '../../fleet/state/recovery.ts'
import { createOrder, encodeOrder, type OrderInput } from './create-order.ts'
import { isFastReporting } from './fast-reporting.ts'
import { supersedeOrder } from './supersede-orders.ts'

type Deps = CommitDeps & PlanningDeps & Pick<Context, 'epoch' | 'log' | 'hub'>

/**
 * How often, and for how long, a host reports its facts after it gets an order. Hosts report faster during
 * etcd membership changes.
 */
const OBSERVE_PACE: ToAgentBody<'observe'> = { everyMs: 1000, forMs: 120_000 }

/**
 * The approved steps to sign and send to hosts. `run` is null for steps outside any run, such as a requested
 * snapshot or routine maintenance. `cluster` is null for steps that any host runs (`anyHost`).
 */
export type OrderBatch = {
  readonly cluster: Pick<ClusterRow, 'name' | 'resolved'> | null
  readonly run: RunRow | null
  readonly actions: readonly Action[]
  readonly by: string
}

const planHashOf = async ({ db }: Deps, run: RunRow | null): Promise<string | null> =>
  run === null ? null : readPlanHash(db, run.planId)

const claimOf = (
  { state }: Deps,
  cluster: OrderBatch['cluster'],
  { host }: Action,
): Pick<OrderInput, 'cluster' | 'incarnation'> =>
  cluster === null
    ? { cluster: NO_CLUSTER, incarnation: 1 }
    : { cluster: cluster.name, incarnation: orderIncarnation(state, cluster, host) }

/**
 * Newly signed step orders and their hosts' incremented sequence numbers (fences), which must be committed
 * together.
 */
export type NewOrders = { readonly orders: readonly OrderRow[]; readonly fences: readonly Fence[] }

/**
 * Creates a signed order for each action. Call it while holding the lock, commit the result, then pass it to
 * `sendNewOrders`.
 */
export const createOrders = async (context: Deps, options: OrderBatch): Promise<NewOrders> => {
  const { cluster, run, actions, by } = options
  const plan = actions.length === 0 ? null : await planHashOf(context, run)
  const orders: OrderRow[] = []
  const fences = new Map<string, Fence>()
  for (const action of actions) {
    const resource = `host/${action.host}`
    const before = fences.get(resource)?.value ?? (await readFence(context.db, resource))
    const fence = { resource, value: before + 1 }
    fences.set(resource, fence)
    const order = await createOrder(context, {
      action,
      ...claimOf(context, cluster, action),
      run: run?.id ?? null,
      planHash: plan,
      attempt: run?.attempts[action.key]?.sent ?? 1,
      requestedBy: by,
      fence,
    })
    orders.push(order)
  }
  return { orders, fences: [...fences.values()] }
}

/** Sends newly committed orders to their hosts. */
export const sendNewOrders = async (context: Deps, { orders }: NewOrders): Promise<void> => {
  for (const order of orders) await sendOrder(context, order)
}

/** Signs, commits and sends step orders, for callers that have nothing else to commit with them. */
export const dispatchOrders = async (context: Deps, options: OrderBatch): Promise<NewOrders> => {
  const created = await createOrders(context, options)
  await commit(context, created)
  await sendNewOrders(context, created)
  return created
}

/**
 * Sends a step order if its host is connected; otherwise it is sent when the host reconnects. It is stored as
 * sent before sending, so an order that is still queued has never left and is safe to withdraw. Nothing is
 * sent while two machines share the host's key, or after another coordinator has taken over.
 */
export const sendOrder = async (context: Deps, order: OrderRow): Promise<void> => {
  if (isSuperseded(context.state)) return
  const session = context.hub().session(order.host)
  const host = context.state.hosts.get(order.host)
  if (session === undefined || session.state !== 'active' || host === undefined || isCloned(host)) return
  // Skip a session whose boot id hasn't been recorded yet, because it may come from a cloned machine. The
  // handler for new sessions checks that, then sends the orders.
  if (context.state.live.get(order.host)?.boot !== hostBootIdOf(session)) return
  const sent: OrderRow = {
    ...order,
    state: transitionOrder(order.state, { kind: 'sent', at: context.now() }),
  }
  if (order.state.kind === 'queued') await commitOrderState(context, sent, 'order.sent')
  else patchState(context.state, { orders: [sent] })
  const written = session.send('order', encodeOrder(order))
  Promise.all([
    written,
    needsFreshFacts(context, order) ? session.send('observe', OBSERVE_PACE) : null,
  ]).catch((error: unknown) => {
    context.log.warn(
      { host: order.host, order: order.id, error },
      'order not sent: it goes out when the host reconnects',
    )
  })
}

const needsFreshFacts = (context: Deps, order: OrderRow): boolean =>
  isClusterOrder(order) && !isFastReporting(context, order.host)

/**
 * Returns an id that is unique to a boot of the host. The kernel's boot id alone is the same for two
 * containers on one machine.
 */
export const hostBootIdOf = ({ hello }: HubSession): string => `${hello.bootId} ${String(hello.bootCount)}`

/** Commits an order's state, together with an event if it concerns a cluster. */
const commitOrderState = (
  context: Deps,
  order: OrderRow,
  code: 'order.sent' | 'order.overtaken',
): Promise<void> => {
  const { kind, cluster, run } = order
  const host = hostNameOf(context.state, order.host)
  const events = [{ at: context.now(), cluster, host, run, said: createMessage(code, { kind, host }) }]
  return commit(context, { orders: [order], events: isClusterOrder(order) ? events : [] })
}

/**
 * Finds a newer open etcd membership change that supersedes this one. An order that has started is never
 * superseded.
 */
const overtakenBy = ({ state }: Deps, order: OrderRow): OrderRow | undefined =>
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
export const resendOpenOrders = async (context: Deps, host: string): Promise<void> => {
  const open = context.state.orders.where('host', host).filter((order) => order.endedAt === null)
  for (const order of open.toSorted((a, b) => a.createdAt - b.createdAt)) {
    const newer = overtakenBy(context, order)
    if (newer === undefined) await sendOrder(context, order)
    else await commitOrderState(context, supersedeOrder(order, newer.id, context.now()), 'order.overtaken')
  }
}
