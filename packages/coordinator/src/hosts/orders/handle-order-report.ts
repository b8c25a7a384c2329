import {
  createMessage,
  formatMessage,
  type HostId,
  isVotingByOwnReport,
  type Message,
  type OrderReport,
  parseScheduledJobId,
} from '@drover/protocol'
import { commit } from '../../fleet/commit.ts'
import type { ChangeDeps, Context } from '../../fleet/context.ts'
import { needsApproval } from '../../core/planner/requests.ts'
import { isOrderEnded, transitionOrder } from '../../core/run/order.ts'
import { isRoutineSuccess } from '../../core/run/routine.ts'
import { transitionRun } from '../../core/run/run.ts'
import { adoptedNamedSecrets } from './secrets/adopted-secrets.ts'
import { adoptedTokenSecrets } from './secrets/adopted-tokens.ts'
import { type ClosedRequest, closeRequest, type RequestRow } from '../../store/requests.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { openRunsOf, serverIdsIn } from '../../fleet/state/queries.ts'
import { storeReportedTokens } from './secrets/store-reported-tokens.ts'
import { stringFieldOf } from '../../system/string-field.ts'
import { readOwningCluster } from '../../store/cluster-identities.ts'
import type { OrderRow } from '../../store/orders.ts'
import { readRun, type RunRow } from '../../store/runs.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { applyChanges } from '../../fleet/state/apply-changes.ts'
import { isClusterOrder } from '../../fleet/state/orders.ts'
import { HOST_COPIES_TASK } from '../../fleet/state/tasks.ts'
import { wakeTask } from '../../fleet/state/tasks.ts'
import { recordScheduledJob } from '../sessions/record-scheduled-job.ts'
import { findOrder } from './await-order.ts'
import { uploadErrorsOf, uploadRefusalsOf } from './snapshot-uploads.ts'
import { stepParamsOf } from '../../fleet/state/orders.ts'
import { describeHeldWork } from '../../core/run/held-work.ts'

/** Whether a host is online and last reported a healthy, voting etcd member. */
const canTakeSnapshot = ({ hosts, live }: FleetState, host: HostId): boolean => {
  const etcd = hosts.get(host)?.facts?.value.facts.etcd ?? null
  return live.get(host)?.online === true && isVotingByOwnReport(etcd)
}

/**
 * Returns the snapshot request with the failed server recorded, so that another server can try. Returns null
 * if no server is left or the order isn't a failed snapshot request.
 */
const retrySnapshotOnOtherServer = (state: FleetState, order: OrderRow): RequestRow | null => {
  const request = order.request === null ? undefined : state.requests.get(order.request)
  const { kind } = order.state
  if (request === undefined || request.kind !== 'snapshot' || (kind !== 'failed' && kind !== 'refused'))
    return null
  const failed = [...request.params.failed, order.host]
  const roles = state.clusters.get(order.cluster)?.resolved.roles ?? {}
  const hasCandidate = serverIdsIn(roles).some((id) => !failed.includes(id) && canTakeSnapshot(state, id))
  return hasCandidate ? { ...request, params: { failed } } : null
}

type Deps = ChangeDeps & Pick<Context, 'keys' | 'log'>

/**
 * Applies an agent's report on an order. It returns only after a final result is committed, because the agent
 * forgets the report once it is acknowledged. Duplicates are harmless, and reports on unknown orders (after a
 * database restore, or a routine order's success) are acknowledged and dropped.
 */
export const handleOrderReport = (context: Deps, host: HostId, report: OrderReport): Promise<void> =>
  context.withLock(async () => {
    if (parseScheduledJobId(report.order) !== null) return recordScheduledJob(context, host, report)
    const order = await findOrder(context, report.order)
    if (order === null || order.host !== host) {
      context.log.warn({ host, order: report.order }, 'report for an unknown order')
      return
    }
    const state = transitionOrder(order.state, { kind: 'reported', at: context.now(), report })
    if (state === order.state) return
    if (isOrderEnded(state)) await commitOrderResult(context, { ...order, state, endedAt: context.now() })
    else applyChanges(context.state, { orders: [{ ...order, state }] })
    // A host that accepts a poweroff reports nothing more, and may take the coordinator with it.
    if (order.kind === 'host.reboot' && isClusterOrder(order)) context.wake(order.cluster)
  })

/**
 * Commits a step's result in one transaction with the resulting update to its run, or to the operator's
 * request that it served.
 */
export const commitOrderResult = async (context: Deps, order: OrderRow): Promise<void> => {
  if (!isClusterOrder(order)) {
    await commit(context, { orders: [order] })
    return wakeTask(context.state, HOST_COPIES_TASK)
  }
  const message = orderResultMessage(context, order)
  const { stored, counted } = await runChangesOf(context, order, message)
  const retry = retrySnapshotOnOtherServer(context.state, order)
  const answered = retry === null ? closeRequestOf(context, order) : null
  const host = hostNameOf(context.state, order.host)
  const isCurrent = await belongsToCurrentCluster(context, order)
  const named = isCurrent ? await adoptedNamedSecrets(context, order) : { rows: [], messages: [] }
  await commit(context, {
    secrets: isCurrent ? [...(await adoptedTokenSecrets(context, order)), ...named.rows] : [],
    orders: [order],
    runs: stored,
    requests: [retry, answered].filter((request) => request !== null),
    events: [message, ...named.messages, ...describeHeldWork(order)]
      .filter(() => !isRoutineSuccess(order))
      .map((one) => ({
        at: context.now(),
        cluster: order.cluster,
        host,
        run: order.run,
        said: one,
      })),
  })
  applyChanges(context.state, { runs: counted })
  if (order.run !== null) context.state.cache.steps.delete(order.run) // Even a finished run can get a late result.
  await storeReportedTokens(context, order)
  if (isCurrent && order.kind === 'snapshot.copy') recordUploadResult(context.state, order)
  context.wake(order.cluster)
}

/**
 * Whether a step order belongs to the cluster that has this name now. A late result from a deleted cluster
 * must not change data of a new cluster with the same name.
 */
const belongsToCurrentCluster = async ({ db, state }: Deps, { id, cluster }: OrderRow): Promise<boolean> =>
  state.clusters.has(cluster) && (await readOwningCluster(db, 'orders', id)) !== null

/**
 * A run's row grows with its cluster, so an open run only counts a success in memory. After a restart, its
 * orders are counted again.
 */
const runChangesOf = async (
  { db, state, now }: Deps,
  order: OrderRow,
  message: Message,
): Promise<Record<'stored' | 'counted', readonly RunRow[]>> => {
  if (order.run === null) return { stored: [], counted: [] }
  const open = openRunsOf(state, order.cluster).find(({ id }) => id === order.run)
  const latest = open ?? state.runs.get(order.cluster)
  const run = latest?.id === order.run ? latest : await readRun(db, order.run)
  const runs = run === null ? [] : [advanceRun(run, { order, message, now: now() })]
  const isCounted = open !== undefined && order.state.kind === 'done'
  return isCounted ? { stored: [], counted: runs } : { stored: runs, counted: [] }
}

/** One volume's failure mustn't hold up the others. A move stops at once, because its workload may be down. */
const restoresVolume = (order: OrderRow): boolean => {
  const params = stepParamsOf(order) as object
  return /^volume\.(?:restore|load|bind)$/.test(order.kind) && !('pass' in params || 'moves' in params)
}

const advanceRun = (
  run: RunRow,
  options: {
    readonly order: OrderRow
    readonly message: Message
    readonly now: number
  },
): RunRow => {
  const { order, message, now } = options
  const { state } = order
  if (state.kind === 'superseded') return run
  const event =
    state.kind === 'failed' || state.kind === 'refused'
      ? ({
          kind: 'order-failed',
          key: order.actionKey,
          code: state.code,
          said: message,
          // The other hosts have a deadline.
          isTolerated: run.kind === 'shutdown',
          isDeferred: restoresVolume(order),
        } as const)
      : ({ kind: 'order-done', key: order.actionKey } as const)
  const next = transitionRun(run, event)
  return { ...run, ...next, endedAt: run.endedAt ?? (next.state.kind === 'failed' ? now : null) }
}

/**
 * Closes the operator's request that a step served: as done, with the encrypted result in the case of a
 * kubeconfig, or as refused with the host's error message.
 */
const closeRequestOf = (context: Deps, order: OrderRow): ClosedRequest | null => {
  const request = order.request === null ? undefined : context.state.requests.get(order.request)
  if (request === undefined || needsApproval(request) || request.state !== 'open') return null
  const { state } = order
  if (state.kind === 'done')
    return closeRequest(request, {
      state: 'done',
      message: null,
      answer: stringFieldOf(state.result, 'sealed'),
    })
  if (state.kind === 'failed' || state.kind === 'refused')
    return closeRequest(request, { state: 'refused', message: state.message, answer: null })
  return null
}

const orderResultMessage = (context: Deps, order: OrderRow): Message => {
  const host = hostNameOf(context.state, order.host)
  const { state, kind, change, run } = order
  if (state.kind === 'failed' && state.code === 'node.drain' && run !== null)
    return createMessage('finding.drain-held', {
      host: hostNameOf(context.state, change ?? order.host),
      run,
      message: state.message,
    })
  if (state.kind === 'done')
    return createMessage('order.done', { kind, host, seconds: Math.round(state.elapsedMs / 1000) })
  if (state.kind === 'failed') return createMessage('order.failed', { kind, host, message: state.message })
  if (state.kind === 'refused') return createMessage('order.refused', { kind, host, message: state.message })
  context.log.warn({ order: order.id }, formatMessage(createMessage('run.superseded')))
  return createMessage('run.superseded')
}

const FORBIDDEN_CODES: readonly string[] = ['order.policy', 'order.veto']

/** Records why a cluster's last backup upload failed, and whether its host forbids uploads. */
const recordUploadResult = (fleet: FleetState, order: OrderRow): void => {
  const { cluster, host, state, endedAt } = order
  if (state.kind === 'refused' || state.kind === 'failed') uploadErrorsOf(fleet).set(cluster, state.message)
  else uploadErrorsOf(fleet).delete(cluster)
  const isForbidden =
    (state.kind === 'refused' || state.kind === 'failed') && FORBIDDEN_CODES.includes(state.code)
  if (!isForbidden) return void uploadRefusalsOf(fleet).delete(host)
  const failed = (uploadRefusalsOf(fleet).get(host)?.failed ?? 0) + 1
  uploadRefusalsOf(fleet).set(host, { failed, at: endedAt ?? state.at, message: state.message })
}
