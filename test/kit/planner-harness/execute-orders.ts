import { type ErrorCode, createMessage, type StepKind, type View } from '@drover/protocol'
import { needsApproval } from '../../../packages/coordinator/src/core/planner/requests.ts'
import { predictedEffectOf } from '../../../packages/coordinator/src/core/planner/actions/apply-patch.ts'
import {
  addJoiningLearners,
  restoreQuorum,
  canOrderFinish,
  dropMembersOnRestore,
  findHostById,
  hasMemberChangeTimedOut,
  undoJoin,
  applyMemberChange,
} from './membership.ts'
import { clusterViewOf } from './observe.ts'
import { advanceFirewallTrial } from './firewall-trial.ts'
import { applyRunEvent } from './apply-run-event.ts'
import {
  type PlannerHarness,
  logEvent,
  type HarnessCluster,
  type HarnessHost,
  type HarnessOrder,
} from './harness.ts'

/** How long a kubelet takes to become Ready after its unit starts. */
export const KUBELET_READY_MS = 10_000

const failureOf = (harness: PlannerHarness, kind: StepKind, host: HarnessHost): ErrorCode | null => {
  const failure = harness.failures.find((one) => one.kind === kind && one.host === host.name && one.left > 0)
  if (failure === undefined) return null
  failure.left -= 1
  return failure.code
}

/** A restarting etcd leader loses leadership if another voter exists. */
const elect = (harness: PlannerHarness, host: HarnessHost): void => {
  const other = [...harness.hosts.values()].find((one) => one !== host && one.facts.etcd === 'voter')
  if (!host.leads || other === undefined) return
  host.leads = false
  other.leads = true
}

/** Applies the step's predicted effect to the host. The kubelet becomes Ready later. */
const succeed = (
  harness: PlannerHarness,
  cluster: HarnessCluster,
  of: { readonly order: HarnessOrder; readonly host: HarnessHost },
): void => {
  const { order, host } = of
  const view: View = clusterViewOf(harness, cluster)
  const patch = predictedEffectOf(view, order)
  host.facts = { ...host.facts, ...patch.hosts?.[host.id] }
  applyMemberChange(harness, order)
  dropMembersOnRestore(harness, order, host)
  cluster.answered = patch.cluster?.answered ?? cluster.answered
  if (order.kind === 'firewall.stage') host.trialEnds = harness.now + order.params.windowMs
  if (order.kind === 'k3s.start' || order.kind === 'host.reboot') {
    const { node } = host.facts
    host.facts = { ...host.facts, node: node === 'absent' ? 'notReady' : node }
    host.readyAt = harness.now + KUBELET_READY_MS
    elect(harness, host)
  }
}

/**
 * Marks the request that a finished step serves as done or refused, if it is a request that needs no
 * approval, such as reading the kubeconfig.
 */
const completeRequest = (
  harness: PlannerHarness,
  cluster: HarnessCluster,
  of: { readonly order: HarnessOrder; readonly isDone: boolean },
): void => {
  const id = 'request' in of.order.params ? of.order.params.request : undefined
  cluster.requests = cluster.requests.map((request) => {
    if (request.id !== id || needsApproval(request) || request.state !== 'open') return request
    logEvent(harness, `${cluster.name}: request ${request.kind} ${of.isDone ? 'done' : 'refused'}`)
    return { ...request, state: of.isDone ? 'done' : 'refused' }
  })
}

const finishOrder = (harness: PlannerHarness, cluster: HarnessCluster, order: HarnessOrder): void => {
  const host = findHostById(harness, order.host)
  if (host === undefined) return
  cluster.open = cluster.open.map((one) => (one === order ? { ...one, endedAt: harness.now } : one))
  const code = hasMemberChangeTimedOut(harness, order, host)
    ? 'step.timeout'
    : failureOf(harness, order.kind, host)
  if (code === null) {
    succeed(harness, cluster, { order, host })
    applyRunEvent(harness, cluster, { kind: 'order-done', key: order.key })
    logEvent(harness, `${host.name}: ${order.kind} done`)
    completeRequest(harness, cluster, { order, isDone: true })
    return
  }
  undoJoin(order, host)
  logEvent(harness, `${host.name}: ${order.kind} failed: ${code}`)
  completeRequest(harness, cluster, { order, isDone: false })
  const message = createMessage('order.failed', { kind: order.kind, host: host.name, message: code })
  applyRunEvent(harness, cluster, { kind: 'order-failed', key: order.key, code, said: message })
}

const isDue = (harness: PlannerHarness, order: HarnessOrder): boolean => {
  const host = findHostById(harness, order.host)
  return (
    host?.online === true &&
    order.endedAt === null &&
    order.endsAt <= harness.now &&
    canOrderFinish(harness, order, host)
  )
}

const wakeKubelet = (harness: PlannerHarness, host: HarnessHost): void => {
  if (host.readyAt === null || host.readyAt > harness.now || host.late) return
  host.facts = { ...host.facts, kubelet: host.facts.k3s?.runs ?? null, healthy: true }
  if (host.facts.node !== 'notReady') return
  host.facts = { ...host.facts, node: 'ready' }
  logEvent(harness, `${host.name}: Ready`)
}

/** Simulates k3s applying changed manifest files, which it checks for every 15 s. */
const applyManifests = (harness: PlannerHarness, host: HarnessHost): void => {
  const { manifests, k3s } = host.facts
  const pending = Object.entries(manifests).filter(([, { ready }]) => !ready)
  if (k3s?.state !== 'active' || pending.length === 0 || harness.now % 15_000 !== 0) return
  const outcome = host.late
    ? { applied: true, ready: false, said: 'default/web: ErrImagePull: no such image' }
    : { applied: true, ready: true, said: null }
  const done = pending.map(([name, reported]) => [name, { ...reported, ...outcome }] as const)
  host.facts = { ...host.facts, manifests: { ...manifests, ...Object.fromEntries(done) } }
  if (!host.late) logEvent(harness, `${host.name}: ${done.map(([name]) => name).join(', ')} ready`)
}

/**
 * Finishes the steps that are due on connected hosts. Also advances kubelet readiness, manifest deployment
 * and unconfirmed firewall rules.
 */
export const executeDueOrders = (harness: PlannerHarness): void => {
  for (const cluster of harness.clusters.values()) {
    for (const order of cluster.open.filter((one) => isDue(harness, one)))
      finishOrder(harness, cluster, order)
    addJoiningLearners(harness, cluster)
    restoreQuorum(harness, cluster)
  }
  for (const host of harness.hosts.values()) {
    wakeKubelet(harness, host)
    applyManifests(harness, host)
    advanceFirewallTrial(harness, host)
  }
}
