import { type ErrorCode, say, type StepKind, type View } from '@drover/protocol'
import { needsApproval } from '../../../packages/coordinator/src/core/planner/requests.ts'
import { effectOf } from '../../../packages/coordinator/src/core/planner/actions/apply-patch.ts'
import { becomeLearners, canEnd, forgetOthers, hostOf, isGivenUp, leave, promote, takeOut } from './joins.ts'
import { observe } from './observe.ts'
import { tryRules } from './try-rules.ts'
import { tellRun } from './tell-run.ts'
import { type LoopWorld, note, type WorldCluster, type WorldHost, type WorldOrder } from './world.ts'

/** How long a kubelet takes to become Ready after its unit starts. */
export const KUBELET_MS = 10_000

const failureOf = (world: LoopWorld, kind: StepKind, host: WorldHost): ErrorCode | null => {
  const failure = world.failures.find((one) => one.kind === kind && one.host === host.name && one.left > 0)
  if (failure === undefined) return null
  failure.left -= 1
  return failure.code
}

/** A restarting etcd leader loses leadership if another voter exists. */
const elect = (world: LoopWorld, host: WorldHost): void => {
  const other = [...world.hosts.values()].find((one) => one !== host && one.facts.etcd === 'voter')
  if (!host.leads || other === undefined) return
  host.leads = false
  other.leads = true
}

/** Applies the step's predicted effect to the host. The kubelet becomes Ready later. */
const succeed = (
  world: LoopWorld,
  cluster: WorldCluster,
  of: { readonly order: WorldOrder; readonly host: WorldHost },
): void => {
  const { order, host } = of
  const view: View = observe(world, cluster)
  const patch = effectOf(view, order)
  host.facts = { ...host.facts, ...patch.hosts?.[host.id] }
  takeOut(world, order)
  forgetOthers(world, order, host)
  cluster.answered = { ...cluster.answered, ...patch.cluster?.answered }
  if (order.kind === 'etcd.promote') promote(world, order)
  if (order.kind === 'firewall.stage') host.trialEnds = world.now + order.params.windowMs
  if (order.kind === 'k3s.start') {
    const { node } = host.facts
    host.facts = { ...host.facts, node: node === 'absent' ? 'notReady' : node }
    host.readyAt = world.now + KUBELET_MS
    elect(world, host)
  }
}

/** A request that needs no approval is completed by its order. */
const answer = (
  world: LoopWorld,
  cluster: WorldCluster,
  of: { readonly order: WorldOrder; readonly isDone: boolean },
): void => {
  const id = 'request' in of.order.params ? of.order.params.request : undefined
  cluster.requests = cluster.requests.map((request) => {
    if (request.id !== id || needsApproval(request) || request.state !== 'open') return request
    note(world, `${cluster.name}: request ${request.kind} ${of.isDone ? 'done' : 'refused'}`)
    return { ...request, state: of.isDone ? 'done' : 'refused' }
  })
}

const end = (world: LoopWorld, cluster: WorldCluster, order: WorldOrder): void => {
  const host = hostOf(world, order.host)
  if (host === undefined) return
  cluster.open = cluster.open.map((one) => (one === order ? { ...one, endedAt: world.now } : one))
  const code = isGivenUp(world, order, host) ? 'step.timeout' : failureOf(world, order.kind, host)
  if (code === null) {
    succeed(world, cluster, { order, host })
    tellRun(world, cluster, { kind: 'order-done', key: order.key })
    note(world, `${host.name}: ${order.kind} done`)
    answer(world, cluster, { order, isDone: true })
    return
  }
  leave(order, host)
  note(world, `${host.name}: ${order.kind} failed: ${code}`)
  answer(world, cluster, { order, isDone: false })
  const said = say('order.failed', { kind: order.kind, host: host.name, message: code })
  tellRun(world, cluster, { kind: 'order-failed', key: order.key, code, said })
}

const isDue = (world: LoopWorld, order: WorldOrder): boolean => {
  const host = hostOf(world, order.host)
  return (
    host?.online === true && order.endedAt === null && order.endsAt <= world.now && canEnd(world, order, host)
  )
}

const wakeKubelet = (world: LoopWorld, host: WorldHost): void => {
  if (host.readyAt === null || host.readyAt > world.now || host.late) return
  host.facts = { ...host.facts, kubelet: host.facts.k3s?.runs ?? null }
  if (host.facts.node !== 'notReady') return
  host.facts = { ...host.facts, node: 'ready' }
  note(world, `${host.name}: Ready`)
}

/** Simulates k3s applying changed manifest files, which it checks for every 15 s. */
const applyManifests = (world: LoopWorld, host: WorldHost): void => {
  const { manifests, k3s } = host.facts
  const late = Object.entries(manifests).filter(([, { ready }]) => !ready)
  if (k3s?.state !== 'active' || late.length === 0 || world.now % 15_000 !== 0) return
  const became = host.late
    ? { applied: true, ready: false, said: 'default/web: ErrImagePull: no such image' }
    : { applied: true, ready: true, said: null }
  const done = late.map(([name, told]) => [name, { ...told, ...became }] as const)
  host.facts = { ...host.facts, manifests: { ...manifests, ...Object.fromEntries(done) } }
  if (!host.late) note(world, `${host.name}: ${done.map(([name]) => name).join(', ')} ready`)
}

/** Finishes the due orders on connected hosts, and advances kubelets, manifests and firewall trials. */
export const carryOut = (world: LoopWorld): void => {
  for (const cluster of world.clusters.values()) {
    for (const order of cluster.open.filter((one) => isDue(world, one))) end(world, cluster, order)
    becomeLearners(world, cluster)
  }
  for (const host of world.hosts.values()) {
    wakeKubelet(world, host)
    applyManifests(world, host)
    tryRules(world, host)
  }
}
