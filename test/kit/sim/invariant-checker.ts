import {
  type ClusterClaimSchema,
  DROVER_LAYOUT,
  type HostId,
  formatMessage,
  type RunState,
  type Wait,
} from '@drover/protocol'
import type * as z from 'zod'
import type { Context } from '../../../packages/coordinator/src/fleet/context.ts'
import { quorumOf, votersOf } from '../etcd-model/member.ts'
import { readDiskText } from './disk.ts'
import { isMemberRunning, etcdLeaderOf, reachesLeader } from './etcd.ts'
import { isLossSnapshotMissing, missingSnapshotsBeforeRestart } from './snapshot-invariants.ts'
import {
  type SimEvent,
  machineByName,
  type SimEtcdMember,
  type SimDatastore,
  type Simulation,
} from './simulation.ts'

/** The fields that the invariant checker reads from a step order delivered to a host. */
export type ObservedOrder = {
  readonly id: string
  readonly kind: string
  readonly audience: HostId
  readonly params: unknown
}

/**
 * Checks what etcd, k3s and the steps actually did, not what the planner believed. It reports a second
 * initialization, a repeated restore, two live clusters, a duplicate etcd member, concurrent membership
 * changes, a step that loses quorum, and a plan that stalls without a reason.
 */
export type InvariantChecker = {
  readonly faults: readonly string[]
  readonly events: readonly SimEvent[]
  readonly onEvent: (event: SimEvent) => void
  /** Called twice per simulated second. */
  readonly onTick: () => void
  readonly onOrder: (order: ObservedOrder) => void
  readonly onStepStart: (order: string) => void
  readonly onStepEnd: (order: string) => void
  /** True if no step is running and none has started for `ms`. */
  readonly isIdleFor: (ms: number) => boolean
  readonly plans: (context: Context) => void
}

/**
 * An etcd member that was up within this time still counts as up, because the planner may not have learned of
 * its failure yet.
 */
const STALENESS_MS = 60_000

type Inner = {
  readonly state: () => Simulation
  readonly faults: string[]
  readonly events: SimEvent[]
  readonly seenAt: Map<string, number>
  readonly orders: Map<string, ObservedOrder>
  readonly running: Map<string, number>
  begunAt: number
}

const recordViolation = ({ state: sim, faults }: Inner, text: string): void => {
  const line = `${String(Math.round(sim().timeline.now() / 1000))} s: ${text}`
  sim().note(`FAULT ${text}`)
  faults.push(line)
}

const incarnationOf = (sim: Simulation, machine: string): number =>
  (
    JSON.parse(
      readDiskText(machineByName(sim, machine).disk, DROVER_LAYOUT.claim) ?? '{"incarnation":0}',
    ) as z.infer<typeof ClusterClaimSchema>
  ).incarnation

const isSaved = ({ events }: Inner, store: SimDatastore): boolean =>
  events.some((event) => event.what === 'save' && event.store === store)

/**
 * Reports a cluster that is initialized twice. The exception is a retry on the same host after an attempt
 * that was interrupted before it saved anything.
 */
const checkInitialise = (inner: Inner, event: SimEvent): void => {
  const sim = inner.state()
  const before = inner.events.filter(
    (one) =>
      one !== event &&
      one.what === 'initialise' &&
      incarnationOf(sim, one.machine) === incarnationOf(sim, event.machine),
  )
  for (const { machine, store } of before) {
    if (machine !== event.machine)
      recordViolation(inner, `${event.machine} initialises what ${machine} initialised`)
    else if (store !== null && isSaved(inner, store)) recordViolation(inner, `${machine} initialises twice`)
  }
}

/** Reports a server that serves an empty datastore, which means that the cluster's objects were lost. */
const checkServe = (inner: Inner, { machine, store }: SimEvent): void => {
  if (store?.objects.length === 0) recordViolation(inner, `${machine} serves a cluster without its objects`)
}

/**
 * Reports a second restore after the restored cluster has served requests, because it would lose the writes
 * made since.
 */
const checkReset = (inner: Inner, { machine, store }: SimEvent): void => {
  const made = inner.events
    .filter((event) => event.what === 'reset' && event.store !== store)
    .map((event) => event.store)
  if (inner.events.some((event) => event.what === 'serve' && made.includes(event.store)))
    recordViolation(inner, `${machine} goes back twice`)
}

const checkAdd = (inner: Inner, { machine, store }: SimEvent): void => {
  if ((store?.members.filter((member) => member.machine === machine).length ?? 0) > 1)
    recordViolation(inner, `${machine} is a member twice`)
}

const wasRecentlyUp = ({ state: sim, seenAt }: Inner, id: string): boolean =>
  sim().timeline.now() - (seenAt.get(id) ?? -STALENESS_MS - 1) <= STALENESS_MS

/** True for a member that came up since the checker's last tick and already responds. */
const isUpNow = (inner: Inner, { machine }: SimEtcdMember): boolean =>
  reachesLeader(inner.state(), machineByName(inner.state(), machine))

/** Counts the other voters that are up, as far as the planner could know. */
const countOtherVoters = (inner: Inner, store: SimDatastore, machine: string): number =>
  votersOf(store.members).filter(
    (member) => member.machine !== machine && (wasRecentlyUp(inner, member.id) || isUpNow(inner, member)),
  ).length

const checkPromote = (inner: Inner, { machine, store, by }: SimEvent): void => {
  if (store === null || by === null) return
  const voters = votersOf(store.members).length
  if (countOtherVoters(inner, store, machine) + 1 < quorumOf(voters))
    recordViolation(inner, `${machine} was given a vote while too few of ${String(voters)} members are there`)
}

const checkQuorumKept = (inner: Inner, { machine, store, by, what }: SimEvent): void => {
  const own = store?.members.find((member) => member.machine === machine)
  if (store?.kind !== 'etcd' || by === null || (what === 'stop' && own?.learner !== false)) return
  const voters = votersOf(store.members).length
  const needed = what === 'remove' ? quorumOf(voters) : Math.min(quorumOf(voters), voters - 1)
  if (countOtherVoters(inner, store, machine) < needed)
    recordViolation(inner, `${machine}: ${what} leaves too few of ${String(voters)} members`)
}

/**
 * Steps of a restore that discard the old etcd cluster with all its members, so they may stop a server
 * regardless of quorum.
 */
const INCARNATION_ENDING_STEPS: readonly string[] = ['k3s.restore', 'k3s.set-aside']

/**
 * Reports a restart of k3s during an adoption, and a server restart before the snapshot that must precede it
 * exists.
 */
const checkRestart = (inner: Inner, event: SimEvent, { params }: ObservedOrder): void => {
  const { role, ...rest } = params as { readonly role?: string; readonly certificates?: number }
  if ([...inner.orders.values()].some(({ kind }) => kind === 'k3s.adopt'))
    recordViolation(inner, `${event.machine} is restarted for being taken over`)
  if (role === 'server')
    for (const name of missingSnapshotsBeforeRestart(inner.state(), event, rest))
      recordViolation(inner, `${event.machine} is restarted without a snapshot ${name}`)
}

const checkStop = (inner: Inner, event: SimEvent): void => {
  const order = inner.orders.get(event.by ?? '')
  if (INCARNATION_ENDING_STEPS.includes(order?.kind ?? '')) return
  checkQuorumKept(inner, event)
  if (order?.kind === 'k3s.start') checkRestart(inner, event, order)
}

const checkRemove = (inner: Inner, event: SimEvent): void => {
  checkQuorumKept(inner, event)
  const { kind, params } = inner.orders.get(event.by ?? '') ?? {}
  const isLearner = (params as { readonly only?: string } | undefined)?.only === 'learner'
  if (kind === 'etcd.remove' && !isLearner && isLossSnapshotMissing(inner.state(), event))
    recordViolation(inner, `${event.machine} is taken out without a snapshot`)
}

const CHECKS: { readonly [K in SimEvent['what']]: (inner: Inner, event: SimEvent) => void } = {
  initialise: checkInitialise,
  move: () => undefined,
  serve: checkServe,
  add: checkAdd,
  promote: checkPromote,
  remove: checkRemove,
  stop: checkStop,
  save: () => undefined,
  upload: () => undefined,
  reset: checkReset,
}

const memberChanged = ({ kind, audience, params }: ObservedOrder): HostId | null => {
  const { role, initialises, member } = params as {
    readonly role?: string
    readonly initialises?: boolean
    readonly member?: HostId
  }
  if (kind === 'etcd.promote' || kind === 'etcd.remove') return member ?? null
  return kind === 'k3s.start' && role === 'server' && initialises === false ? audience : null
}

type Membership = 'none' | 'learner' | 'voter'

const membershipOf = (sim: Simulation, id: HostId): Membership => {
  const name = sim.machines.find((machine) => machine.id === id)?.name
  const own = sim.stores.flatMap(({ members }) => members).filter(({ machine }) => machine === name)
  if (own.length === 0) return 'none'
  return own.some(({ learner }) => !learner) ? 'voter' : 'learner'
}

/**
 * Checks that the running steps change at most one member. Promoting or removing an absent member doesn't
 * count.
 */
const checkOneChangeAtATime = (inner: Inner): void => {
  const sim = inner.state()
  const ids = [...inner.running.keys()].flatMap((id) => {
    const order = inner.orders.get(id)
    const changed = order === undefined ? null : memberChanged(order)
    const membership = changed === null ? 'voter' : membershipOf(sim, changed)
    return changed === null ||
      membership === 'voter' ||
      (membership === 'none' && order?.kind !== 'k3s.start')
      ? []
      : [changed]
  })
  if (new Set(ids).size > 1)
    recordViolation(inner, `steps change ${String(new Set(ids).size)} members at once`)
}

const lacksReason = ({ reason, endsWhen }: Wait): boolean =>
  formatMessage(reason) === '' || formatMessage(endsWhen) === ''

const checkRun = (inner: Inner, state: RunState, waits: readonly Wait[]): void => {
  if (state.kind === 'waiting' && waits.length === 0) recordViolation(inner, 'the run waits for nothing')
  if ('said' in state && formatMessage(state.said) === '') recordViolation(inner, 'the run asks nothing')
}

const checkRound = (inner: Inner, { state: fleet }: Context): void => {
  for (const [name, { state }] of fleet.runs) {
    const { waits } = fleet.plans.get(name) ?? { waits: [] }
    checkRun(inner, state, waits)
    for (const wait of waits.filter(lacksReason)) recordViolation(inner, `${wait.key} has no reason`)
  }
}

const tick = (inner: Inner): void => {
  const sim = inner.state()
  if (sim.stores.filter((store) => store.kind === 'etcd' && etcdLeaderOf(sim, store) !== null).length > 1)
    recordViolation(inner, 'two clusters live side by side')
  for (const store of sim.stores) {
    const leader = store.kind === 'etcd' ? etcdLeaderOf(sim, store) : null
    for (const member of store.members)
      if (leader !== null && isMemberRunning(sim, store, member) && member.linkedAt !== null)
        inner.seenAt.set(member.id, sim.timeline.now())
  }
}

const count = (running: Map<string, number>, id: string, by: number): void => {
  const now = (running.get(id) ?? 0) + by
  if (now > 0) running.set(id, now)
  else running.delete(id)
}

/** Creates an invariant checker. It takes a getter because the simulation may be created afterwards. */
export const createInvariantChecker = (sim: () => Simulation): InvariantChecker => {
  const inner: Inner = {
    state: sim,
    faults: [],
    events: [],
    seenAt: new Map(),
    orders: new Map(),
    running: new Map(),
    begunAt: 0,
  }
  return {
    faults: inner.faults,
    events: inner.events,
    onEvent: (event) => {
      inner.events.push(event)
      CHECKS[event.what](inner, event)
    },
    onTick: () => tick(inner),
    onOrder: (order) => void inner.orders.set(order.id, order),
    onStepStart: (id) => {
      count(inner.running, id, 1)
      inner.begunAt = sim().timeline.now()
      checkOneChangeAtATime(inner)
    },
    onStepEnd: (id) => count(inner.running, id, -1),
    isIdleFor: (ms) => inner.running.size === 0 && sim().timeline.now() - inner.begunAt >= ms,
    plans: (context) => checkRound(inner, context),
  }
}
