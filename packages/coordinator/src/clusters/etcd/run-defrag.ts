import { type Action, createMessage, ERRORS, STEPS, type Time } from '@drover/protocol'
import type { EtcdProblem } from '@drover/protocol/etcd'
import { commit } from '../../fleet/commit.ts'
import type { CommitDeps, OrderDeps } from '../../fleet/context.ts'
import {
  type Defrag,
  type DefragStep,
  describeDefragOutcome,
  newDefrag,
  nextDefragStep,
  withMemberResult,
} from '../../core/etcd/defrag.ts'
import { type EtcdCluster, etcdProblem, findDefragRefusal, findServerNotUp } from '../../core/etcd/servers.ts'
import { makeAction } from '../../core/planner/actions/action.ts'
import { fillRemedy } from '../../core/run/fill-remedy.ts'
import { type OrderState, orderFailureOf } from '../../core/run/order.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { isSuperseded } from '../../fleet/state/recovery.ts'
import { wakeTask } from '../../fleet/state/tasks.ts'
import type { Changes } from '../../store/changes.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { newId } from '../../system/ids.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'
import { readEtcdCluster } from './read-cluster.ts'
import { readOrderOutcome } from '../../hosts/orders/await-order.ts'
import { submitOrder } from '../../hosts/orders/submit-order.ts'
import { etcdDefragsOf } from './defrag-state.ts'

const START_MESSAGES = {
  request: 'etcd.defrag.requested',
  fragmented: 'etcd.defrag.fragmented',
  'near-quota': 'etcd.defrag.near-quota',
  full: 'etcd.defrag.full',
} as const

export const DEFRAG_TASK_NAME = 'defragment-etcd'

/** A member may look unhealthy just after its turn, and hosts need time to reconnect to a coordinator. */
const MAX_WAIT_MS = 180_000

/**
 * When each defragmentation became blocked. Any progress creates a new `Defrag` object, which resets this
 * time.
 */
const blockedSince = memoizeByIdentity((_defrag: Defrag): { at: Time | null } => ({ at: null }))

export const refusalOf = (state: FleetState, etcd: EtcdCluster): EtcdProblem | null =>
  isSuperseded(state) ? etcdProblem('superseded', { cluster: etcd.name }) : findDefragRefusal(etcd)

const save = async (
  context: CommitDeps,
  { name }: ClusterRow,
  { defrag, ...changes }: Changes & { readonly defrag: Defrag },
): Promise<void> => {
  await commit(context, { ...changes, settings: [{ key: `etcd-defrag/${name}`, value: defrag }] })
  etcdDefragsOf(context.state).set(name, defrag)
}

/** Stores a new defragmentation, which the background task then carries out. Call it while holding the lock. */
export const startDefrag = async (
  context: OrderDeps,
  cluster: ClusterRow,
  about: Pick<Defrag, 'trigger' | 'requestedBy'>,
): Promise<Defrag> => {
  const { name, uid, resolved } = cluster
  const at = context.now()
  const start = { ...about, id: newId('req'), uid, incarnation: resolved.incarnation, startedAt: at }
  const defrag = newDefrag(readEtcdCluster(context.state, cluster, at), start)
  const message = createMessage(START_MESSAGES[about.trigger], { cluster: name, who: about.requestedBy })
  await save(context, cluster, { defrag, events: [{ at, cluster: name, said: message }] })
  wakeTask(context.state, DEFRAG_TASK_NAME)
  return defrag
}

const finishDefrag = (context: OrderDeps, cluster: ClusterRow, before: Defrag): Promise<void> => {
  const at = context.now()
  const defrag: Defrag = {
    ...before,
    state: before.failure === null ? 'done' : 'failed',
    endedAt: at,
    step: null,
  }
  const message = describeDefragOutcome(cluster.name, defrag)
  return save(context, cluster, { defrag, events: [{ at, cluster: cluster.name, said: message }] })
}

const actionFor = ({ spec }: ClusterRow, defrag: Defrag, { kind, host }: DefragStep): Action => {
  const { incarnation, wasFull: full, compacted, requestedBy: who } = defrag
  const params = { cluster: spec.cluster, incarnation, full }
  const why = createMessage('why.etcd.upkeep', { who })
  if (kind === 'etcd.compact') return makeAction([kind, host], params, why)
  return kind === 'etcd.defrag'
    ? makeAction([kind, host], { ...params, ...(compacted === null ? {} : { compacted }) }, why)
    : makeAction([kind, host], { ...params, revision: compacted?.revision ?? 0 }, why)
}

/** The order and the record of it are committed together, so that a restart doesn't send a step twice. */
const send = async (
  context: OrderDeps,
  cluster: ClusterRow,
  { defrag, step }: { defrag: Defrag; step: DefragStep },
): Promise<void> => {
  await submitOrder(context, actionFor(cluster, defrag, step), {
    cluster,
    by: defrag.requestedBy,
    save: (changes, order) =>
      save(context, cluster, { ...changes, defrag: { ...defrag, step: { ...step, order } } }),
  })
}

const withResult = (defrag: Defrag, { kind, host }: DefragStep, result: unknown): Defrag | undefined => {
  if (kind === 'etcd.disarm') return { ...defrag, isDisarmed: true }
  if (kind === 'etcd.compact') {
    const { data } = STEPS[kind].result.safeParse(result)
    return data && { ...defrag, compacted: data }
  }
  const { data } = STEPS[kind].result.safeParse(result)
  return data && withMemberResult(defrag, host, data)
}

const failureOf = (state: OrderState, { cluster, host }: { cluster: string; host: string }): EtcdProblem => {
  const code = 'code' in state ? state.code : 'etcd.member-down'
  const message = orderFailureOf(state) ?? 'the step has no usable result'
  const remedy = ERRORS[code].remedy.replaceAll('drover retry RUN', 'drover etcd defrag CLUSTER')
  return { message: `${host}: ${message}`, remedy: fillRemedy(remedy, { CLUSTER: cluster, HOST: host }) }
}

/** Applies the result of the step in flight. Returns null while there is none yet. */
const collectResult = async (
  context: OrderDeps,
  cluster: ClusterRow,
  defrag: Defrag,
): Promise<Defrag | null> => {
  const { step } = defrag
  if (step === null) return defrag
  const outcome = await readOrderOutcome(context, step.order)
  if (outcome === null) return null
  const next = outcome.kind === 'done' ? withResult(defrag, step, outcome.result) : undefined
  const names = { cluster: cluster.name, host: hostNameOf(context.state, step.host) }
  return { ...(next ?? { ...defrag, failure: failureOf(outcome, names) }), step: null }
}

/** Keeps the progress so far, and ends the defragmentation with `failure` once it has waited too long. */
const wait = async (
  context: OrderDeps,
  cluster: ClusterRow,
  { defrag, failure }: { readonly defrag: Defrag; readonly failure: EtcdProblem | null },
): Promise<void> => {
  if (defrag !== etcdDefragsOf(context.state).get(cluster.name)) await save(context, cluster, { defrag })
  const since = blockedSince(defrag)
  since.at ??= context.now()
  if (context.now() - since.at >= MAX_WAIT_MS) await finishDefrag(context, cluster, { ...defrag, failure })
}

/** Returns what a running defragmentation has to wait for between two steps, or null. */
export const findDefragBlocker = (
  state: FleetState,
  etcd: EtcdCluster,
  { wasFull, isDisarmed }: Defrag,
): EtcdProblem | null =>
  // k3s goes on restarting for a while after the members have shrunk.
  isDisarmed ? findServerNotUp(etcd) : refusalOf(state, { ...etcd, isFull: etcd.isFull || wasFull })

/** Takes a running defragmentation one step further, if it can. Call it while holding the lock. */
export const advanceDefrag = async (
  context: OrderDeps,
  cluster: ClusterRow,
  before: Defrag,
): Promise<void> => {
  const collected = await collectResult(context, cluster, before)
  if (collected === null) return
  if (collected.failure !== null) return finishDefrag(context, cluster, collected)
  const etcd = readEtcdCluster(context.state, cluster, context.now())
  const defrag = etcd.isFull && !collected.wasFull ? { ...collected, wasFull: true } : collected
  const step = nextDefragStep(defrag, etcd, cluster.spec)
  const blocker = findDefragBlocker(context.state, etcd, defrag)
  if ('failure' in step && (blocker === null || !defrag.isDisarmed))
    return finishDefrag(context, cluster, { ...defrag, ...step })
  if ('kind' in step && blocker === null) return send(context, cluster, { defrag, step })
  return wait(context, cluster, { defrag, failure: blocker })
}
