import { type Action, NO_CLUSTER } from '@drover/protocol'
import { appliesSpec } from '../../core/run/purpose.ts'
import { appliedRevisionOf } from '../../fleet/state/applied-revisions.ts'
import { commit } from '../../fleet/commit.ts'
import type { OrderDeps } from '../../fleet/context.ts'
import { orderIncarnation } from './host-incarnation.ts'
import { createOrder, type OrderInput } from './create-order.ts'
import { sendOrder } from './dispatch.ts'
import type { Changes } from '../../store/changes.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { OrderRow } from '../../store/orders.ts'
import { readPlanHash } from '../../store/plans.ts'
import type { RunRow } from '../../store/runs.ts'
import { type Fence, readFence } from '../../store/settings.ts'

/** Whom orders are for, and on whose behalf. `cluster` is null for steps that any host runs (`anyHost`). */
type Submission<Created> = {
  readonly cluster: Pick<ClusterRow, 'name' | 'resolved'> | null
  readonly by: string
  /** Omitted or null for steps outside any run, such as a requested snapshot or routine maintenance. */
  readonly run?: RunRow | null
  /**
   * Replaces the plain commit, for a caller whose own records must be in the same transaction. It must commit
   * `changes`, which has the orders and their hosts' incremented sequence numbers (fences).
   */
  readonly save?: (changes: Changes, created: Created) => Promise<void>
}

const claimOf = (
  { state }: OrderDeps,
  cluster: Submission<unknown>['cluster'],
  action: Action,
): Pick<OrderInput, 'cluster' | 'incarnation'> =>
  cluster === null
    ? { cluster: NO_CLUSTER, incarnation: 1 }
    : { cluster: cluster.name, incarnation: orderIncarnation(state, cluster, action) }

const attemptOf = (run: RunRow | null, { key }: Action): number => run?.attempts[key]?.sent ?? 1

const createOrders = async (
  context: OrderDeps,
  actions: readonly Action[],
  { cluster, run, by }: Required<Omit<Submission<unknown>, 'save'>>,
): Promise<Required<Pick<Changes, 'orders' | 'fences'>>> => {
  const planHash = run === null || actions.length === 0 ? null : await readPlanHash(context.db, run.planId)
  const stored = run !== null && appliesSpec(run.kind) ? context.state.clusters.get(run.cluster) : undefined
  const revision = stored && appliedRevisionOf(stored)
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
      planHash,
      revision,
      attempt: attemptOf(run, action),
      requestedBy: by,
      fence,
    })
    orders.push(order)
  }
  return { orders, fences: [...fences.values()] }
}

/** Signs an order for each action, commits them together, and then sends them. Call it while holding the lock. */
export const submitOrders = async (
  context: OrderDeps,
  actions: readonly Action[],
  { save = (changes) => commit(context, changes), run = null, ...about }: Submission<readonly OrderRow[]>,
): Promise<readonly OrderRow[]> => {
  const changes = await createOrders(context, actions, { ...about, run })
  await save(changes, changes.orders)
  for (const order of changes.orders) await sendOrder(context, order)
  return changes.orders
}

/** Like {@link submitOrders}, for one order. Returns its ID, which `awaitOrder` takes. */
export const submitOrder = async (
  context: OrderDeps,
  action: Action,
  { save = (changes) => commit(context, changes), ...about }: Submission<string>,
): Promise<string> => {
  const idOf = ([order]: readonly OrderRow[]): string => order?.id ?? ''
  return idOf(
    await submitOrders(context, [action], {
      ...about,
      save: (changes, orders) => save(changes, idOf(orders)),
    }),
  )
}

/**
 * Like {@link submitOrder}, but returns the host's open order for the same action if it has one. A restart of
 * the coordinator forgets a job but not its order, and two open orders must not have the same key.
 */
export const submitUnlessOpen: typeof submitOrder = async (context, action, submission) =>
  context.state.orders
    .where('host', action.host)
    .find(({ actionKey, endedAt }) => actionKey === action.key && endedAt === null)?.id ??
  submitOrder(context, action, submission)
