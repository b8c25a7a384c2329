// Follows a cluster through a shutdown and back, and records which hosts are off.
import { isDeepStrictEqual } from 'node:util'
import type { StepParams } from '@drover/protocol'
import { isOrderStarted, transitionOrder, orderFailureOf } from '../../core/run/order.ts'
import { isRunActive } from '../../core/run/run.ts'
import {
  advanceShutdownRecord,
  type HostShutdown,
  type ShutdownInput,
} from '../../core/run/shutdown-record.ts'
import { commit } from '../../fleet/commit.ts'
import type { ChangeDeps, Context } from '../../fleet/context.ts'
import { clusterActivityOf } from '../../fleet/state/activity.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { hostPowerOf, isPoweredOff, memberPowerOf } from '../../fleet/state/host-power.ts'
import { stepParamsOf } from '../../fleet/state/orders.ts'
import { recentRunsOf } from '../../fleet/state/queries.ts'
import { commitOrderResult } from '../../hosts/orders/handle-order-report.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { OrderRow } from '../../store/orders.ts'

type Deps = ChangeDeps & Pick<Context, 'keys' | 'log'>

const paramsOf = (order: OrderRow) => stepParamsOf(order) as StepParams<'host.reboot'>

export const powerOffOrdersOf = ({ orders }: FleetState, cluster: string): readonly OrderRow[] =>
  orders
    .where('cluster', cluster)
    .filter((order) => order.kind === 'host.reboot' && paramsOf(order).powerOff === true)

const progressOf = (order: OrderRow): HostShutdown => {
  const { state } = order
  const { boot } = paramsOf(order)
  if (state.kind === 'failed' || state.kind === 'refused') return { boot, error: orderFailureOf(state) ?? '' }
  return { boot, stage: isOrderStarted(state) || state.kind === 'done' ? 'accepted' : 'sent' }
}

const shutdownInputOf = ({ state, now }: Deps, cluster: ClusterRow): ShutdownInput => {
  const run = recentRunsOf(state, cluster.name).at(-1)
  const ended = run?.kind === 'shutdown' && run.state.kind === 'cancelled' ? 'cancelled' : 'ended'
  const orders = powerOffOrdersOf(state, cluster.name).filter(
    (order) => order.endedAt === null || order.run === run?.id,
  )
  return {
    run: clusterActivityOf(state, cluster.name) === 'shutting-down' ? 'active' : ended,
    hosts: memberPowerOf(state, cluster).map((host) => {
      const order = orders.findLast((one) => one.host === host.id && one.state.kind !== 'superseded')
      const lastBoot = state.hosts.get(host.id)?.facts?.boot ?? ''
      return { ...host, lastBoot, ...(order === undefined ? {} : { order: progressOf(order) }) }
    }),
    now: now(),
  }
}

/**
 * A host can't report that it is off, so the coordinator ends its order. It withdraws the others once the run
 * has ended, so that no host gets a poweroff later.
 */
const endPowerOffOrders = async (context: Deps, { name }: ClusterRow): Promise<void> => {
  const { state } = context
  const at = context.now()
  const isOver = clusterActivityOf(state, name) !== 'shutting-down'
  for (const order of powerOffOrdersOf(state, name).filter(({ endedAt }) => endedAt === null)) {
    const { boot = paramsOf(order).boot } = hostPowerOf(state, order.host)
    const done = { kind: 'done', at, result: {}, recovered: false, elapsedMs: at - order.createdAt } as const
    const abandoned = transitionOrder(order.state, { kind: 'abandoned', at, reason: 'deadline' })
    if (isPoweredOff(state, order.host, at) || boot !== paramsOf(order).boot)
      await commitOrderResult(context, { ...order, state: done, endedAt: at })
    else if (isOver) await commit(context, { orders: [{ ...order, state: abandoned, endedAt: at }] })
  }
}

/** Brings the state of a cluster's shutdown up to date. Call it under the lock, before a round is planned. */
export const trackShutdown = async (context: Deps, cluster: ClusterRow): Promise<void> => {
  const { state } = context
  const { name, uid } = cluster
  const before = state.shutdowns.get(uid)
  const run = state.runs.get(name)
  if (before === undefined && !(run?.kind === 'shutdown' && isRunActive(run))) return
  const record = advanceShutdownRecord(before, shutdownInputOf(context, cluster))
  if (!isDeepStrictEqual(record, before)) await commit(context, { shutdowns: [{ uid, record }] })
  await endPowerOffOrders(context, cluster)
}
