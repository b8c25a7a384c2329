// Runs steps on a machine. A step has its predicted effect, but only if the machine's cluster allows it.
import {
  type ErrorCode,
  isSameJson,
  type Json,
  type Order,
  type OrderReport,
  type StepParams,
} from '@drover/protocol'
import type { TestCoordinator } from '../coordinator/coordinator.ts'
import { executeScriptedOrder } from '../coordinator/scripted-orders.ts'
import { sealTokens } from '../coordinator/seal-tokens.ts'
import { dateNewSnapshots, TRANSFERS } from './host-backups.ts'
import { joinEtcd, type K3sSite, promoteLearner, removeMember, works } from './k3s-cluster.ts'
import { bootIdOf, CERTIFICATE_LIFETIME_MS, type Machine, startK3s } from './machine.ts'
import { findObstacle, undoStart } from './obstacles.ts'
import { applyVolumeStep, namespaceReportOf, restoreBinding } from './volume.ts'

/** `losses` collects the data that steps have destroyed. */
export type StepSite = K3sSite & {
  readonly coordinator: TestCoordinator
  /** Also has the machines that are added later. */
  readonly allMachines: readonly Machine[]
  readonly now: number
  readonly losses: string[]
}

type Params = Readonly<Record<string, unknown>>
type Effect = (site: StepSite, machine: Machine, params: Params) => Json | void
type Node = K3sSite['k3s']['nodes'][string]

/** How long a step tries before it gives up on the API. */
const TIME_LIMIT_MS = 300_000
/** A machine doesn't keep its tokens, so it reports these to a database that has missed a rotation. */
const READ_TOKENS = { server: 'read', agent: 'read' }
const NEEDS_API =
  /^(?:node\.|etcd\.(?:remove|promote)|kubeconfig\.|namespace\.|workload\.|volume\.(?:re)?bind)/

const onNode =
  (change: (node: Node, params: Params) => Json | void): Effect =>
  ({ k3s }, _machine, params) => {
    const node = k3s.nodes[String(params['node'])]
    return node && change(node, params)
  }

const setCordon = (node: Node, isCordoned: boolean): void => {
  node.cordoned = isCordoned
  delete node.drained
}

const restore: Effect = ({ k3s, losses }, machine, params) => {
  const { fromLog, incarnation, datastore, snapshot } = params as StepParams<'k3s.restore'>
  if (fromLog !== true) losses.push('the writes since a snapshot')
  else if (machine.lastWrite < k3s.writes) losses.push('acknowledged writes')
  if (fromLog !== true) restoreBinding(k3s.volume, machine.snapshots.get(snapshot)?.at ?? -Infinity)
  if (fromLog !== true) k3s.restoredAt = k3s.writes
  machine.lastWrite = k3s.writes
  k3s.incarnation = incarnation
  k3s.members.clear()
  k3s.learner = null
  if (datastore === 'etcd') k3s.members.set(machine.name, machine.ip)
}

/** What steps do beyond their own host's facts. An effect may return the step's result. */
const EFFECTS: Readonly<Record<string, Effect>> = {
  'node.drain': onNode(
    (node) => void Object.assign(node, node.cordoned ? {} : { cordoned: true, drained: true }),
  ),
  'node.cordon': onNode((node) => setCordon(node, true)),
  'node.uncordon': onNode((node, { always }) =>
    setCordon(node, node.cordoned && always !== true && node.drained !== true),
  ),
  'node.label': ({ k3s }, _machine, params) => {
    const { node, given, kept } = params as StepParams<'node.label'>
    Object.assign(k3s.nodes[node] ?? {}, { given })
    if (kept !== undefined) k3s.ownLabels.set(node, kept)
  },
  'node.declare-off': onNode((node) => {
    node.declaredOff = true
    return { pods: [], volumes: [], omitted: 0 }
  }),
  'node.reinstate': onNode((node) => ({ wasOff: delete node.declaredOff })),
  'node.delete': ({ k3s }, _machine, { node }) => {
    k3s.ownLabels.delete(String(node))
    Reflect.deleteProperty(k3s.nodes, String(node))
  },
  'namespace.read': ({ k3s }) => ({ report: namespaceReportOf(k3s.volume) }),
  'namespace.restore': (_site, _machine, { pass }) =>
    pass === 'final' ? { restored: { kinds: { Secret: 1 }, differences: [] } } : {},
  'k3s.restore': restore,
  'k3s.to-etcd': ({ k3s, now }, machine) => {
    startK3s(machine, now)
    k3s.members.set(machine.name, machine.ip)
  },
  'k3s.uninstall': ({ k3s, losses }, machine) => {
    machine.etcdRecord = undefined
    machine.applied = undefined
    if (k3s.volume.node === machine.name && !k3s.volume.isDeleted) losses.push('shop/data')
  },
  'packages.upgrade': (_site, machine) => {
    if (machine.hasNewKernel)
      machine.facts = { ...machine.facts, rebootPending: { reasons: ['a newer kernel'] } }
    machine.hasNewKernel = false
  },
  'firewall.stage': ({ now }, machine, params) => {
    const { ruleset, windowMs } = params as StepParams<'firewall.stage'>
    machine.stagedRules = { rules: ruleset, until: now + windowMs }
  },
  'firewall.commit': (_site, machine) => {
    machine.committedRules = machine.stagedRules?.rules ?? machine.committedRules
    machine.stagedRules = null
  },
}

/** Applies a step's predicted effect to the machine's facts, and returns the usual result of its kind. */
const applyPrediction = (machine: Machine, order: Order): Json => {
  const scripted = { ...machine, ledger: [], outbox: new Map<string, OrderReport>() }
  executeScriptedOrder(scripted, order, {})
  machine.facts = scripted.facts
  const report = scripted.outbox.get(order.id)
  return report?.state === 'done' ? report.result : {}
}

type Outcome = { readonly result: Json } | { readonly code: ErrorCode } | null
type Step = Machine['running'] extends Map<string, infer S> ? S : never

const reboot = (machine: Machine, { order }: Step): Outcome => {
  const { boot, powerOff } = order.params as StepParams<'host.reboot'>
  if (!boot.startsWith(`${bootIdOf(machine)} `)) return { result: {} }
  if (powerOff !== true) machine.power = 'rebooting'
  else if (!machine.ignoresPowerOff) machine.power = 'off'
  return null
}

const giveUpLater = ({ now }: StepSite, { since }: Step, code: ErrorCode): Outcome =>
  now - since < TIME_LIMIT_MS ? null : { code }

const beginStart = ({ now }: StepSite, machine: Machine, step: Step): void => {
  const before = machine.facts.k3s?.certificates
  step.hasApplied = true
  applyPrediction(machine, step.order)
  startK3s(machine, now)
  if (machine.facts.k3s?.certificates !== before) machine.certificatesEndAt = now + CERTIFICATE_LIFETIME_MS
}

const start = (site: StepSite, machine: Machine, step: Step): Outcome => {
  const { noWait } = step.order.params as StepParams<'k3s.start'>
  const wasActive = machine.facts.k3s?.wasActive === true
  if (!step.hasApplied) beginStart(site, machine, step)
  joinEtcd(site, machine, site.now)
  const isUp = works(site, machine)
  const { k3s } = machine.facts
  machine.facts = { ...machine.facts, k3s: k3s && { ...k3s, wasActive: wasActive || isUp } }
  if (isUp || noWait === true) return { result: {} }
  return site.k3s.badChanges.has(machine.startedChange)
    ? { code: undoStart(machine, site.now) }
    : giveUpLater(site, step, 'k3s.start')
}

const apply = async (site: StepSite, machine: Machine, order: Order): Promise<Outcome> => {
  const failure = applyVolumeStep(site.k3s.volume, order, site)
  if (failure !== null) return failure
  if (order.kind === 'binary.prepare' && machine.failsPulls) return { code: 'binary.origin' }
  if (order.kind === 'tokens.read')
    return {
      result: { sealed: await sealTokens(order, READ_TOKENS), held: { ...machine.facts.config?.held } },
    }
  const transfer = TRANSFERS[order.kind]
  if (transfer !== undefined)
    return transfer(site.coordinator, machine, order).then(
      (result) => {
        const { snapshot } = order.params as Partial<StepParams<'snapshot.copy'>>
        // A snapshot from a clock that was ahead stands for the time that it names.
        site.k3s.backedUpAt[order.kind] = Math.max(
          site.k3s.backedUpAt[order.kind] ?? 0,
          site.now,
          snapshot?.at ?? 0,
        )
        return { result }
      },
      () => ({ code: 'copy.unreached' }),
    )
  const predicted = applyPrediction(machine, order)
  dateNewSnapshots(machine, site.now)
  return { result: EFFECTS[order.kind]?.(site, machine, order.params as Params) ?? predicted }
}

/** Only the server that a move continues from may have more writes than its plan saw. */
const stopEtcd = async (site: StepSite, machine: Machine, order: Order): Promise<Outcome> => {
  const { seed, log } = order.params as StepParams<'etcd.stop'>
  return seed !== machine.id && machine.lastWrite > log.index
    ? { code: 'etcd.log-changed' }
    : apply(site, machine, order)
}

/** A step that fails has changed nothing. */
const isFailing = (machine: Machine, { order, hasApplied }: Step): boolean => {
  if (machine.failingSteps === 0 || order.run === null || hasApplied) return false
  machine.failingSteps -= 1
  return true
}

/** Returns false while etcd refuses what a step asks of it. */
const changeMembers = (site: StepSite, { kind, params }: Order): boolean => {
  const { node = '', ip } = params as { readonly node?: string; readonly ip?: string }
  const { members, learner } = site.k3s
  if (kind === 'node.delete') return removeMember(site, node)
  if (kind === 'etcd.remove') {
    const [name = ''] =
      learner?.ip === ip ? [learner?.name] : ([...members].find(([, at]) => at === ip) ?? [])
    return removeMember(site, name)
  }
  if (kind !== 'etcd.promote') return true
  if (learner?.ip === ip) promoteLearner(site)
  return [...members.values()].includes(ip ?? '')
}

const run = async (site: StepSite, machine: Machine, step: Step): Promise<Outcome> => {
  const { kind } = step.order
  if (kind === 'k3s.start') return start(site, machine, step)
  if (kind === 'etcd.stop') return stopEtcd(site, machine, step.order)
  if (kind === 'firewall.commit' && machine.stagedRules === null) return { code: 'firewall.not-staged' }
  // SQLite's snapshot is a copy of its file.
  const needsApi =
    NEEDS_API.test(kind) || (kind === 'snapshot.take' && machine.facts.k3s?.datastore === 'etcd')
  if (needsApi && !works(site, machine)) return giveUpLater(site, step, 'step.timeout')
  if (!changeMembers(site, step.order)) return giveUpLater(site, step, 'step.timeout')
  return apply(site, machine, step.order)
}

/** Returns how a step has ended, or null while it goes on. */
const advance = async (site: StepSite, machine: Machine, step: Step): Promise<Outcome> => {
  const { kind, params } = step.order as { readonly kind: string; readonly params: Params }
  if (params['powerOff'] !== true && site.now < machine.slowUntil) return null
  if (kind === 'host.reboot') return reboot(machine, step)
  if (isFailing(machine, step)) return { code: 'step.tool' }
  const code = findObstacle(site, machine, step.order)
  if (code === null) return run(site, machine, step)
  return kind === 'node.drain' ? giveUpLater(site, step, code) : { code }
}

const refusalOf = ({ facts: { claim } }: Machine, order: Order, now: number) => {
  if (now > order.expiresAt) return { code: 'order.expired', message: 'it has expired' } as const
  const isForOlderData = claim?.cluster === order.cluster && claim.incarnation > order.incarnation
  return isForOlderData ? ({ code: 'order.claim', message: 'it is for older data' } as const) : null
}

/** Accepts or refuses an order, or reports a known one again. */
export const receiveOrder = (machine: Machine, order: Order, now: number): void => {
  const about = { order: order.id, attempt: order.attempt }
  const isNew = !machine.results.has(order.id) && !machine.running.has(order.id)
  const refusal = isNew ? refusalOf(machine, order, now) : null
  if (refusal !== null) machine.results.set(order.id, { ...about, ...refusal, state: 'refused' })
  else if (isNew) {
    machine.ledger.push(order)
    machine.running.set(order.id, { order, since: now, hasApplied: false })
  }
  machine.outbox.set(order.id, machine.results.get(order.id) ?? { ...about, state: 'received' })
}

const recordRevision = (machine: Machine, order: Order): void => {
  const isNew = order.revision !== undefined && !isSameJson(order.revision, machine.applied?.revision)
  if (isNew && machine.facts.claim !== null) machine.applied = order
}

/** Advances a machine's steps, and queues the results of those that have ended. Returns those steps. */
export const runSteps = async (site: StepSite, machine: Machine): Promise<readonly Order[]> => {
  const ended: Order[] = []
  for (const [id, step] of machine.running) {
    const outcome = machine.power === 'on' ? await advance(site, machine, step) : null
    if (outcome === null) continue
    const about = { order: step.order.id, attempt: step.order.attempt, elapsedMs: 5 }
    const report: OrderReport =
      'result' in outcome
        ? { ...about, ...outcome, state: 'done', recovered: false }
        : {
            ...about,
            message: "it didn't work",
            ...outcome,
            state: 'failed',
            evidence: '',
            undone: outcome.code === 'k3s.no-rollback' ? 'irreversible' : 'undone',
          }
    if ('result' in outcome) recordRevision(machine, step.order)
    else if (step.order.run !== null) machine.failed = { order: step.order, at: site.now }
    machine.running.delete(id)
    machine.results.set(id, report)
    machine.outbox.set(id, report)
    ended.push(step.order)
  }
  return ended
}
