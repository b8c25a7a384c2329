import type { InFlightOrder } from '@drover/protocol'
import { isDeclaredOff } from '../fleet/state/declared-off.ts'
import type { OrderRow } from '../store/orders.ts'
import type { FleetState } from '../fleet/state/fleet-state.ts'
import { isBackgroundOrder, stepParamsOf } from '../fleet/state/orders.ts'

/**
 * Converts an order for the planner. Its params are parsed lazily, because they can be large and are rarely
 * read.
 */
const toOpenOrder = (order: OrderRow): InFlightOrder =>
  ({
    key: order.actionKey,
    kind: order.kind,
    get params() {
      return stepParamsOf(order)
    },
    host: order.host,
    class: order.class,
    change: order.change,
    endedAt: order.endedAt,
  }) as InFlightOrder

/**
 * True for a reboot order whose host hasn't come back, once another run has gone first or has replaced the
 * host. It then counts as offline like any other host.
 */
const isUnawaitedReboot = (fleet: FleetState, order: OrderRow): boolean =>
  order.kind === 'host.reboot' &&
  fleet.live.get(order.host)?.online !== true &&
  (order.run !== fleet.runs.get(order.cluster)?.id ||
    fleet.clusters.get(order.cluster)?.resolved.roles[order.host] === undefined)

/**
 * Whether an order's host is offline and lost, declared off or no longer a member. Such a host won't report
 * what its last step changed.
 */
const isGone = (fleet: FleetState, { cluster: name, host }: OrderRow): boolean => {
  if (fleet.live.get(host)?.online === true) return false
  const cluster = fleet.clusters.get(name)
  if (cluster?.resolved.roles[host] === undefined) return true
  return cluster.resolved.lost?.[host] !== undefined || isDeclaredOff(fleet, cluster, fleet.hosts.get(host))
}

const awaitsFacts = (fleet: FleetState, order: OrderRow): boolean =>
  order.state.kind !== 'abandoned' &&
  (order.endedAt ?? 0) >= (fleet.hosts.get(order.host)?.facts?.seenAt ?? 0) &&
  !isGone(fleet, order)

/**
 * Returns the steps that the planner must treat as in progress on a cluster's hosts. A finished step counts
 * until its host has reported newer facts, and an abandoned one only while it may still be running.
 */
export const openOrders = (fleet: FleetState, cluster: string): InFlightOrder[] =>
  fleet.orders
    .where('cluster', cluster)
    .filter(
      (order) => fleet.hosts.has(order.host) && !isBackgroundOrder(order) && !isUnawaitedReboot(fleet, order),
    )
    .filter((order) => order.endedAt === null || awaitsFacts(fleet, order))
    .map(toOpenOrder)
