import { type Action, type HostId, isBelowFloor } from '@drover/protocol'
import { decideReplacedHostStop } from '../../core/planner/restore/replaced-hosts.ts'
import type { Context } from '../../fleet/context.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { ownFactsIn } from '../../fleet/state/own-facts.ts'
import { clusterOfHost, isCloned, isHostOnline } from '../../fleet/state/queries.ts'
import { isSuperseded } from '../../fleet/state/recovery.ts'
import type { Task } from '../../fleet/task.ts'
import { orderFailureOf } from '../../core/run/order.ts'
import { awaitOrder } from '../../hosts/orders/await-order.ts'
import { submitUnlessOpen } from '../../hosts/orders/submit-order.ts'
import type { ClusterRow } from '../../store/clusters.ts'

const TASK_NAME = 'stop-replaced-hosts'

const stopsDueIn = (state: FleetState, cluster: ClusterRow): readonly Action[] =>
  (Object.keys(cluster.resolved.lost ?? {}) as HostId[])
    .flatMap((id) => state.hosts.get(id) ?? [])
    .filter(
      (host) =>
        isHostOnline(state, host) &&
        !isCloned(host) &&
        !isBelowFloor(host) &&
        clusterOfHost(state, host.id) === null,
    )
    .flatMap((host) => decideReplacedHostStop(cluster, host, ownFactsIn(state)) ?? [])

const submitStops = async (context: Context, name: string): Promise<readonly string[]> => {
  const cluster = context.state.clusters.get(name)
  if (cluster === undefined) return []
  const orders: string[] = []
  for (const action of stopsDueIn(context.state, cluster))
    orders.push(await submitUnlessOpen(context, action, { cluster, by: TASK_NAME }))
  return orders
}

/**
 * It runs beside any run, and before a restored database is confirmed: it stops only a host that reports
 * older data than a server does, which no outdated record can cause.
 */
export const STOP_REPLACED_HOSTS_TASK: Task = {
  name: TASK_NAME,
  summary: 'Stops k3s and its pods on a host that returns after a restore has replaced it',
  everyMs: 2000,
  isDue: ({ state }, cluster) => !isSuperseded(state) && stopsDueIn(state, cluster).length > 0,
  perCluster: async (context, { name }, signal) => {
    const orders = await context.withLock(() => submitStops(context, name))
    const failures: string[] = []
    for (const id of orders) {
      const outcome = await awaitOrder(context, id, signal)
      if (outcome.kind !== 'done') failures.push(orderFailureOf(outcome) ?? outcome.kind)
    }
    if (failures.length > 0) throw new Error(failures.join('; '))
  },
}
