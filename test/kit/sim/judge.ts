import { type ClaimSchema, DROVER, type HostId, render, type RunState, type Wait } from '@drover/protocol'
import type * as z from 'zod'
import type { Context } from '../../../packages/coordinator/src/context.ts'
import { quorumOf, votersOf } from '../etcd-model/member.ts'
import { textOf } from './disk.ts'
import { isUp, leaderOf, reachesLeader } from './etcd.ts'
import { lacksLoss, neededBefore } from './judge-snapshots.ts'
import { type Deed, machineOf, type SimMember, type SimStore, type SimWorld } from './world.ts'

/** The fields of a delivered order that the invariant checker reads. */
export type KnownOrder = {
  readonly id: string
  readonly kind: string
  readonly audience: HostId
  readonly params: unknown
}

/**
 * Checks what etcd, k3s and the steps actually did, never what the planner believed. It reports a second
 * initialization, a repeated restore, two live clusters, a duplicate member, concurrent membership changes,
 * quorum lost through an order, and a run that stalls without a reason.
 */
export type Judge = {
  readonly faults: readonly string[]
  readonly deeds: readonly Deed[]
  readonly sees: (deed: Deed) => void
  /** Called twice per simulated second. */
  readonly passes: () => void
  readonly knows: (order: KnownOrder) => void
  readonly begins: (order: string) => void
  readonly ends: (order: string) => void
  /** True if no step is running and none has started for `ms`. */
  readonly isStill: (ms: number) => boolean
  readonly plans: (context: Context) => void
}

/** A member that was up this recently still counts as up, because the planner can't know better. */
const HORIZON = 60_000

type Inner = {
  readonly world: () => SimWorld
  readonly faults: string[]
  readonly deeds: Deed[]
  readonly seenAt: Map<string, number>
  readonly orders: Map<string, KnownOrder>
  readonly running: Map<string, number>
  begunAt: number
}

const fault = ({ world, faults }: Inner, text: string): void => {
  const said = `${String(Math.round(world().timeline.now() / 1000))} s: ${text}`
  world().note(`FAULT ${text}`)
  faults.push(said)
}

const incarnationOf = (world: SimWorld, machine: string): number =>
  (
    JSON.parse(textOf(machineOf(world, machine).disk, DROVER.claim) ?? '{"incarnation":0}') as z.infer<
      typeof ClaimSchema
    >
  ).incarnation

const isSaved = ({ deeds }: Inner, store: SimStore): boolean =>
  deeds.some((deed) => deed.what === 'save' && deed.store === store)

/** A first start may be repeated on the same host if it was interrupted before anything was saved. */
const judgeInitialise = (inner: Inner, deed: Deed): void => {
  const world = inner.world()
  const before = inner.deeds.filter(
    (one) =>
      one !== deed &&
      one.what === 'initialise' &&
      incarnationOf(world, one.machine) === incarnationOf(world, deed.machine),
  )
  for (const { machine, store } of before) {
    if (machine !== deed.machine) fault(inner, `${deed.machine} initialises what ${machine} initialised`)
    else if (store !== null && isSaved(inner, store)) fault(inner, `${machine} initialises twice`)
  }
}

/** Serving an empty datastore means that the previous one's objects were lost. */
const judgeServe = (inner: Inner, { machine, store }: Deed): void => {
  if (store?.objects.length === 0) fault(inner, `${machine} serves a cluster without its objects`)
}

/** Restoring a snapshot again after the restored cluster has served requests would lose the writes since. */
const judgeReset = (inner: Inner, { machine, store }: Deed): void => {
  const made = inner.deeds
    .filter((deed) => deed.what === 'reset' && deed.store !== store)
    .map((deed) => deed.store)
  if (inner.deeds.some((deed) => deed.what === 'serve' && made.includes(deed.store)))
    fault(inner, `${machine} goes back twice`)
}

const judgeAdd = (inner: Inner, { machine, store }: Deed): void => {
  if ((store?.members.filter((member) => member.machine === machine).length ?? 0) > 1)
    fault(inner, `${machine} is a member twice`)
}

const wasThere = ({ world, seenAt }: Inner, id: string): boolean =>
  world().timeline.now() - (seenAt.get(id) ?? -HORIZON - 1) <= HORIZON

/** True for a member that came up since the checker's last tick and already responds. */
const isThereNow = (inner: Inner, { machine }: SimMember): boolean =>
  reachesLeader(inner.world(), machineOf(inner.world(), machine))

/** Counts the other voters that are up, as far as the planner could know. */
const othersOf = (inner: Inner, store: SimStore, machine: string): number =>
  votersOf(store.members).filter(
    (member) => member.machine !== machine && (wasThere(inner, member.id) || isThereNow(inner, member)),
  ).length

const judgePromote = (inner: Inner, { machine, store, by }: Deed): void => {
  if (store === null || by === null) return
  const voters = votersOf(store.members).length
  if (othersOf(inner, store, machine) + 1 < quorumOf(voters))
    fault(inner, `${machine} was given a vote while too few of ${String(voters)} members are there`)
}

const judgeLoss = (inner: Inner, { machine, store, by, what }: Deed): void => {
  const own = store?.members.find((member) => member.machine === machine)
  if (store?.kind !== 'etcd' || by === null || (what === 'stop' && own?.learner !== false)) return
  const voters = votersOf(store.members).length
  const needed = what === 'remove' ? quorumOf(voters) : Math.min(quorumOf(voters), voters - 1)
  if (othersOf(inner, store, machine) < needed)
    fault(inner, `${machine}: ${what} leaves too few of ${String(voters)} members`)
}

/** Steps that end a cluster's incarnation, and with it all of its members. */
const ENDS: readonly string[] = ['k3s.restore', 'k3s.set-aside']

/** A running server may only be restarted once the required snapshot exists, and never for an adoption. */
const judgeRestart = (inner: Inner, deed: Deed, { params }: KnownOrder): void => {
  const { role, ...rest } = params as { readonly role?: string; readonly certificates?: number }
  if ([...inner.orders.values()].some(({ kind }) => kind === 'k3s.adopt'))
    fault(inner, `${deed.machine} is restarted for being taken over`)
  if (role === 'server')
    for (const name of neededBefore(inner.world(), deed, rest))
      fault(inner, `${deed.machine} is restarted without a snapshot ${name}`)
}

const judgeStop = (inner: Inner, deed: Deed): void => {
  const order = inner.orders.get(deed.by ?? '')
  if (ENDS.includes(order?.kind ?? '')) return
  judgeLoss(inner, deed)
  if (order?.kind === 'k3s.start') judgeRestart(inner, deed, order)
}

const judgeRemove = (inner: Inner, deed: Deed): void => {
  judgeLoss(inner, deed)
  const { kind, params } = inner.orders.get(deed.by ?? '') ?? {}
  const isLearner = (params as { readonly only?: string } | undefined)?.only === 'learner'
  if (kind === 'etcd.remove' && !isLearner && lacksLoss(inner.world(), deed))
    fault(inner, `${deed.machine} is taken out without a snapshot`)
}

const JUDGES: { readonly [K in Deed['what']]: (inner: Inner, deed: Deed) => void } = {
  initialise: judgeInitialise,
  move: () => undefined,
  serve: judgeServe,
  add: judgeAdd,
  promote: judgePromote,
  remove: judgeRemove,
  stop: judgeStop,
  save: () => undefined,
  upload: () => undefined,
  reset: judgeReset,
}

const memberChanged = ({ kind, audience, params }: KnownOrder): HostId | null => {
  const { role, initialises, member } = params as {
    readonly role?: string
    readonly initialises?: boolean
    readonly member?: HostId
  }
  if (kind === 'etcd.promote' || kind === 'etcd.remove') return member ?? null
  return kind === 'k3s.start' && role === 'server' && initialises === false ? audience : null
}

type Standing = 'none' | 'learner' | 'voter'

const standingOf = (world: SimWorld, id: HostId): Standing => {
  const name = world.machines.find((machine) => machine.id === id)?.name
  const own = world.stores.flatMap(({ members }) => members).filter(({ machine }) => machine === name)
  if (own.length === 0) return 'none'
  return own.some(({ learner }) => !learner) ? 'voter' : 'learner'
}

/**
 * Checks that the running steps change at most one member. Promoting or removing an absent member doesn't
 * count.
 */
const judgeChanges = (inner: Inner): void => {
  const world = inner.world()
  const ids = [...inner.running.keys()].flatMap((id) => {
    const order = inner.orders.get(id)
    const changed = order === undefined ? null : memberChanged(order)
    const standing = changed === null ? 'voter' : standingOf(world, changed)
    return changed === null || standing === 'voter' || (standing === 'none' && order?.kind !== 'k3s.start')
      ? []
      : [changed]
  })
  if (new Set(ids).size > 1) fault(inner, `steps change ${String(new Set(ids).size)} members at once`)
}

const saysNothing = ({ reason, endsWhen }: Wait): boolean => render(reason) === '' || render(endsWhen) === ''

const judgeRun = (inner: Inner, state: RunState, waits: readonly Wait[]): void => {
  if (state.kind === 'waiting' && waits.length === 0) fault(inner, 'the run waits for nothing')
  if ('said' in state && render(state.said) === '') fault(inner, 'the run asks nothing')
}

const judgePlan = (inner: Inner, { world }: Context): void => {
  for (const [name, { state }] of world.runs) {
    const { waits } = world.plans.get(name) ?? { waits: [] }
    judgeRun(inner, state, waits)
    for (const wait of waits.filter(saysNothing)) fault(inner, `${wait.key} has no reason`)
  }
}

const passes = (inner: Inner): void => {
  const world = inner.world()
  if (world.stores.filter((store) => store.kind === 'etcd' && leaderOf(world, store) !== null).length > 1)
    fault(inner, 'two clusters live side by side')
  for (const store of world.stores) {
    const leader = store.kind === 'etcd' ? leaderOf(world, store) : null
    for (const member of store.members)
      if (leader !== null && isUp(world, store, member) && member.linkedAt !== null)
        inner.seenAt.set(member.id, world.timeline.now())
  }
}

const count = (running: Map<string, number>, id: string, by: number): void => {
  const now = (running.get(id) ?? 0) + by
  if (now > 0) running.set(id, now)
  else running.delete(id)
}

/** Creates an invariant checker. It takes a getter because the simulation may be created afterwards. */
export const createJudge = (world: () => SimWorld): Judge => {
  const inner: Inner = {
    world,
    faults: [],
    deeds: [],
    seenAt: new Map(),
    orders: new Map(),
    running: new Map(),
    begunAt: 0,
  }
  return {
    faults: inner.faults,
    deeds: inner.deeds,
    sees: (deed) => {
      inner.deeds.push(deed)
      JUDGES[deed.what](inner, deed)
    },
    passes: () => passes(inner),
    knows: (order) => void inner.orders.set(order.id, order),
    begins: (id) => {
      count(inner.running, id, 1)
      inner.begunAt = world().timeline.now()
      judgeChanges(inner)
    },
    ends: (id) => count(inner.running, id, -1),
    isStill: (ms) => inner.running.size === 0 && world().timeline.now() - inner.begunAt >= ms,
    plans: (context) => judgePlan(inner, context),
  }
}
