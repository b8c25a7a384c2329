import { type HostId, type OrderReport, readFiringId, render, say, type Said } from '@drover/protocol'
import { commit } from '../commit.ts'
import type { Context } from '../context.ts'
import { needsApproval } from '../core/planner/requests.ts'
import { isEnded, transitionOrder } from '../core/run/order.ts'
import { transitionRun } from '../core/run/run.ts'
import { adoptedTokens } from '../loop/adopted-tokens.ts'
import { type ClosedRequest, closed } from '../loop/requests.ts'
import { noteCopyEnd } from '../loop/keep-copies.ts'
import { takeTokens } from '../loop/take-tokens.ts'
import { textIn } from '../loop/text-in.ts'
import { readOwner } from '../store/cluster-identities.ts'
import { type OrderRow, readOrder } from '../store/orders.ts'
import { readRun, type RunRow } from '../store/runs.ts'
import { nameOf } from '../world/name-of.ts'
import { patchWorld } from '../world/patch-world.ts'
import { isCopyOrder } from '../world/world.ts'
import { retryElsewhere } from './retry-elsewhere.ts'
import { takeFiring } from './take-firing.ts'

/**
 * Applies an agent's report on an order. It returns only after a final result is committed, because the agent
 * forgets the report once it is acknowledged. Duplicates are harmless, and reports on unknown orders (after a
 * database restore) are acknowledged and dropped.
 */
export const takeReport = (context: Context, host: HostId, report: OrderReport): Promise<void> =>
  context.turn(async () => {
    if (readFiringId(report.order) !== null) return takeFiring(context, host, report)
    const order = context.world.orders.get(report.order) ?? (await readOrder(context.db, report.order))
    if (order === null || order.host !== host) {
      context.log.warn({ host, order: report.order }, 'report for an unknown order')
      return
    }
    const state = transitionOrder(order.state, { kind: 'reported', at: context.now(), report })
    if (state === order.state) return
    if (isEnded(state)) await ended(context, { ...order, state, endedAt: context.now() })
    else patchWorld(context.world, { orders: [{ ...order, state }] })
  })

/** Commits an order's result, its effect on the run and the answer to its request in one transaction. */
const ended = async (context: Context, order: OrderRow): Promise<void> => {
  const said = saidOf(context, order)
  const run = await currentRun(context, order)
  const moved = run === null ? null : afterOrder(run, { order, said, now: context.now() })
  const again = retryElsewhere(context.world, order)
  const answered = again === null ? answerOf(context, order) : null
  const host = nameOf(context.world, order.host)
  const isCurrent = await isOfPresentCluster(context, order)
  await commit(context, {
    secrets: isCurrent ? await adoptedTokens(context, order) : [],
    orders: [order],
    runs: moved === null ? [] : [moved],
    requests: [again, answered].filter((request) => request !== null),
    events: [{ at: context.now(), cluster: order.cluster, host, run: order.run, said }],
  })
  if (order.run !== null) context.world.known.steps.delete(order.run) // The result may arrive after the run has ended.
  await takeTokens(context, order)
  if (isCurrent && isCopyOrder(order)) noteCopyEnd(context.world, order)
  context.wake(order.cluster)
}

/**
 * A late result may belong to a deleted cluster. Data stored by cluster name must not pass to a new cluster
 * with that name.
 */
const isOfPresentCluster = async ({ db, world }: Context, { id, cluster }: OrderRow): Promise<boolean> =>
  world.clusters.has(cluster) && (await readOwner(db, 'orders', id)) !== null

const currentRun = async (context: Context, order: OrderRow): Promise<RunRow | null> => {
  if (order.run === null) return null
  const held = context.world.runs.get(order.cluster)
  return held?.id === order.run ? held : readRun(context.db, order.run)
}

const afterOrder = (
  run: RunRow,
  about: { readonly order: OrderRow; readonly said: Said; readonly now: number },
): RunRow => {
  const { order, said, now } = about
  const { state } = order
  if (state.kind === 'superseded') return run
  const event =
    state.kind === 'failed' || state.kind === 'refused'
      ? ({ kind: 'order-failed', key: order.actionKey, code: state.code, said } as const)
      : ({ kind: 'order-done', key: order.actionKey } as const)
  const next = transitionRun(run, event)
  return { ...run, ...next, endedAt: run.endedAt ?? (next.state.kind === 'failed' ? now : null) }
}

/**
 * Closes the order's request: as done, with the sealed result in the case of a kubeconfig, or as refused with
 * the host's message.
 */
const answerOf = (context: Context, order: OrderRow): ClosedRequest | null => {
  const request = order.request === null ? undefined : context.world.requests.get(order.request)
  if (request === undefined || needsApproval(request) || request.state !== 'open') return null
  const { state } = order
  if (state.kind === 'done')
    return closed(request, { state: 'done', message: null, answer: textIn(state.result, 'sealed') })
  if (state.kind === 'failed' || state.kind === 'refused')
    return closed(request, { state: 'refused', message: state.message, answer: null })
  return null
}

const saidOf = (context: Context, order: OrderRow): Said => {
  const host = nameOf(context.world, order.host)
  const { state, kind, change, run } = order
  if (state.kind === 'failed' && state.code === 'node.drain' && run !== null)
    return say('finding.drain-held', {
      host: nameOf(context.world, change ?? order.host),
      run,
      message: state.message,
    })
  if (state.kind === 'done')
    return say('order.done', { kind, host, seconds: Math.round(state.elapsedMs / 1000) })
  if (state.kind === 'failed') return say('order.failed', { kind, host, message: state.message })
  if (state.kind === 'refused') return say('order.refused', { kind, host, message: state.message })
  context.log.warn({ order: order.id }, render(say('run.superseded')))
  return say('run.superseded')
}
