import { createMessage, type HostId } from '@drover/protocol'
import { commit } from '../../fleet/commit.ts'
import type { ChangeDeps, OrderDeps } from '../../fleet/context.ts'
import { isDisruptive } from '../../core/planner/actions/action.ts'
import { deletionRequestOf, hostsSkippedByDeletion, restoreRequestOf } from '../../core/planner/requests.ts'
import { hostsSkippedByRestore } from '../../core/planner/cluster-state/old-members.ts'
import { ABANDON_REASONS, type AbandonReason, orderDeadline, transitionOrder } from '../../core/run/order.ts'
import type { OrderRow } from '../../store/orders.ts'
import { isClusterOrder } from '../../fleet/state/orders.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { approvedRequestsOf } from '../../fleet/state/queries.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { sendOrder } from './dispatch.ts'
import { connectedSinceOf } from '../../fleet/state/absences.ts'
import { mayBeSwitchedOff } from '../../core/run/absence.ts'

/**
 * How long a backup upload or a non-disruptive step outside a run waits for an unreachable host. After that,
 * another server may take it over.
 */
const UNREACHABLE_MS = 60_000

/** Whether an approved plan has given up on the host: it was replaced, or a deletion or restore excludes it. */
export const isDeclaredLost = (state: FleetState, name: string, host: HostId): boolean => {
  const resolved = state.clusters.get(name)?.resolved
  if (resolved?.roles[host] === undefined || resolved.lost?.[host] !== undefined) return true
  const requests = approvedRequestsOf(state, name)
  return [
    ...hostsSkippedByDeletion(deletionRequestOf({ requests })),
    ...hostsSkippedByRestore(restoreRequestOf({ requests })),
  ].includes(host)
}

/**
 * Whether an order may be abandoned when its host is unreachable. Volume steps qualify even within a run,
 * because a restore may take hours and other runs mustn't wait that long for a dead host.
 */
const canMove = (order: OrderRow): boolean =>
  (order.run === null || order.kind.startsWith('volume.')) && !isDisruptive(order.class)

/** Returns why to stop waiting for the host of a step order, or null to keep waiting. */
const hostAbandonReason = ({ state, now }: OrderDeps, order: OrderRow): AbandonReason | null => {
  if (!state.hosts.has(order.host)) return 'removed'
  const live = state.live.get(order.host)
  if (live === undefined || live.online) return null
  if (isClusterOrder(order) && isDeclaredLost(state, order.cluster, order.host)) return 'lost'
  return canMove(order) && now() - (live.lastMessageAt ?? live.onlineAt) > UNREACHABLE_MS
    ? 'unreachable'
    : null
}

const isRunning = ({ state }: OrderDeps, { host, state: { kind } }: OrderRow): boolean =>
  !['queued', 'sent', 'received'].includes(kind) && state.live.get(host)?.online === true

/** A box starts an interrupted step again when it boots, so the step gets its full time from then on. */
const deadlineOf = (context: OrderDeps, order: OrderRow): number => {
  const cluster = context.state.clusters.get(order.cluster)
  const connectedAt = cluster && mayBeSwitchedOff(cluster) ? connectedSinceOf(context.state, cluster) : null
  return orderDeadline(
    { ...order, createdAt: Math.max(order.createdAt, connectedAt ?? 0) },
    isRunning(context, order),
  )
}

/**
 * Returns the order marked as abandoned, or an empty list to keep waiting for it. A disruptive step that only
 * missed its deadline may still be running, so its `endedAt` stays null. That blocks other changes in the
 * cluster until the host reports the result, is removed or is declared lost.
 */
const abandonIfDue = (context: OrderDeps, order: OrderRow): OrderRow[] => {
  const at = context.now()
  const isLate = order.state.kind !== 'abandoned' && at > deadlineOf(context, order)
  const reason = hostAbandonReason(context, order) ?? (isLate ? 'deadline' : null)
  if (reason === null) return []
  const mayBeRunning = reason === 'deadline' && isDisruptive(order.class) && order.state.kind !== 'queued'
  const state = transitionOrder(order.state, { kind: 'abandoned', at, reason })
  return [{ ...order, state, endedAt: mayBeRunning ? null : at }]
}

const unfinishedOrders = ({ orders }: FleetState): OrderRow[] =>
  [...orders.values()].filter(({ endedAt }) => endedAt === null)

/** Abandons the step orders whose host is gone or whose deadline has passed, so that none is awaited forever. */
export const expireOrders = async (context: OrderDeps): Promise<void> => {
  const { state: fleet } = context
  if (unfinishedOrders(fleet).length === 0) return
  await context.withLock(async () => {
    const orders = unfinishedOrders(fleet).flatMap((order) => abandonIfDue(context, order))
    const ofClusters = orders.filter(isClusterOrder)
    const events = ofClusters.flatMap(({ kind, cluster, run, state, host: id }) => {
      if (state.kind !== 'abandoned') return []
      const host = hostNameOf(fleet, id)
      const message = createMessage('order.abandoned', { kind, host, why: ABANDON_REASONS[state.reason] })
      return [{ at: state.at, cluster, host, run, said: message }]
    })
    await commit(context, { orders, events })
    for (const { cluster } of ofClusters) context.wake(cluster)
    // Resend expired orders that are still open: a connected host replies with the result or a refusal, which
    // closes them. Also send orders that are still queued, which happens if the disk was full when they
    // should have been sent.
    for (const order of unfinishedOrders(fleet))
      if (orders.includes(order) || order.state.kind === 'queued') await sendOrder(context, order)
  })
}

/** Stops waiting for the result of an order that disrupts nothing. */
export const abandonOrder = (context: ChangeDeps, id: string): Promise<void> =>
  context.withLock(async () => {
    const order = context.state.orders.get(id)
    if (order?.endedAt !== null) return
    const at = context.now()
    const state = transitionOrder(order.state, { kind: 'abandoned', at, reason: 'deadline' })
    await commit(context, { orders: [{ ...order, state, endedAt: at }] })
  })
