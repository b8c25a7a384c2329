import {
  type Firing,
  type HostId,
  type OrderReport,
  readFiringId,
  say,
  type Said,
  STEPS,
} from '@drover/protocol'
import { commit } from '../commit.ts'
import type { Context } from '../context.ts'
import { isEnded, transitionOrder } from '../core/run/order.ts'
import { type OrderRow, readOrder } from '../store/orders.ts'
import { nameOf } from '../world/name-of.ts'
import { clusterOf } from '../world/world.ts'

const NOTHING = new Uint8Array()
const KINDS = {
  sched: 'snapshot.take',
  prune: 'snapshot.delete',
  tidy: 'snapshot.tidy',
} as const satisfies Record<Firing['what'], string>

/**
 * Stores the result of a job that a host ran on its own schedule, as an order row although no order was sent.
 * It is recorded once and only for the reporting host, and dropped if the host has no cluster.
 */
export const takeFiring = async (context: Context, host: HostId, report: OrderReport): Promise<void> => {
  const firing = readFiringId(report.order)
  const state = transitionOrder(
    { kind: 'sent', at: context.now() },
    { kind: 'reported', at: context.now(), report },
  )
  const cluster = clusterOf(context.world, host)
  if (firing === null || cluster === null || !isEnded(state)) return
  const id = `${host}/${report.order}/${String(report.attempt)}`
  if ((await readOrder(context.db, id)) !== null) return
  const kind = KINDS[firing.what]
  const row: OrderRow = {
    id,
    run: null,
    request: null,
    cluster: cluster.name,
    host,
    kind,
    actionKey: `${kind}@${host}#${report.order}`,
    class: 'prepare',
    change: null,
    attempt: report.attempt,
    state,
    bytes: NOTHING,
    signature: NOTHING,
    createdAt: firing.at,
    endedAt: context.now(),
  }
  const name = nameOf(context.world, host)
  const said = saidOf(firing, name, state)
  await commit(context, {
    firings: [row],
    events: [{ at: context.now(), cluster: cluster.name, host: name, said }],
  })
}

const SAID = {
  sched: { done: 'schedule.done', failed: 'schedule.failed' },
  prune: { done: 'schedule.pruned', failed: 'schedule.prune-failed' },
  tidy: { done: 'schedule.tidied', failed: 'schedule.tidy-failed' },
} as const

/** Lists the snapshots and folders that a cleanup job removed. Empty if the result names none. */
const namesIn = (state: OrderRow['state']): string => {
  const read = STEPS['snapshot.tidy'].result.safeParse(state.kind === 'done' ? state.result : null)
  return read.success ? [...read.data.snapshots, ...read.data.folders].join(', ') : ''
}

const saidOf = (firing: Firing, host: string, state: OrderRow['state']): Said => {
  const planned = new Date(firing.at).toISOString().replace(':00.000Z', 'Z')
  const message = 'message' in state ? state.message : state.kind
  return say(SAID[firing.what][state.kind === 'done' ? 'done' : 'failed'], {
    host,
    schedule: firing.schedule,
    planned,
    message,
    names: namesIn(state),
  })
}
