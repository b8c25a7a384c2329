import { type ActionOfKind, type HostId, isK3sRunning, quorumOf } from '@drover/protocol'
import {
  checkAddLearner,
  checkPromoteLearner,
  checkRemoveMember,
  type MemberSeenByLeader,
} from '../etcd-model/membership-changes.ts'
import { effectOnTargetHost, startsJoiningServer } from './effects.ts'
import {
  type PlannerHarness,
  logEvent,
  type HarnessCluster,
  type HarnessHost,
  type HarnessOrder,
} from './harness.ts'

export const findHostById = (harness: PlannerHarness, id: HostId): HarnessHost | undefined =>
  [...harness.hosts.values()].find((host) => host.id === id)

/**
 * Returns the step if it starts a server that joins etcd for the first time or after losing its data, and
 * null otherwise.
 */
const joinOf = (order: HarnessOrder, host: HarnessHost): ActionOfKind<'k3s.start'> | null =>
  order.kind === 'k3s.start' &&
  (host.facts.drift.datastore !== undefined ||
    (startsJoiningServer(order) && host.facts.k3s?.wasActive !== true))
    ? order
    : null

/** Returns the host whose etcd member or Node a step targets. The step itself runs on another host. */
const memberOf = (harness: PlannerHarness, { params }: HarnessOrder): HarnessHost | undefined =>
  'member' in params ? findHostById(harness, params.member) : undefined

/** Lists a cluster's etcd members as the leader sees them. Offline hosts count as disconnected. */
const leaderViewOf = (harness: PlannerHarness, cluster: string | null): readonly MemberSeenByLeader[] =>
  [...harness.hosts.values()]
    .filter((host) => host.cluster === cluster && host.facts.listed !== 'none')
    .map(({ id, name, online, facts }) => ({
      id,
      name,
      learner: facts.listed === 'learner',
      synced: online && facts.etcd === 'learner',
      connectedMs: online ? Infinity : null,
    }))

/** The membership changes that etcd may refuse, and how long a step retries each before it gives up, in ms. */
const CHANGES = {
  'etcd.promote': { against: checkPromoteLearner, patience: 360_000 },
  'etcd.remove': { against: checkRemoveMember, patience: 60_000 },
} as const

/** True while etcd refuses the membership change that the step requests. */
const isRefused = (harness: PlannerHarness, order: HarnessOrder, host: HarnessHost): boolean =>
  (order.kind === 'etcd.promote' || order.kind === 'etcd.remove') &&
  CHANGES[order.kind].against(leaderViewOf(harness, host.cluster), order.params.member) !== null

/** True if etcd has refused the step's membership change for longer than the step retries. */
export const hasMemberChangeTimedOut = (
  harness: PlannerHarness,
  order: HarnessOrder,
  host: HarnessHost,
): boolean =>
  (order.kind === 'etcd.promote' || order.kind === 'etcd.remove') &&
  isRefused(harness, order, host) &&
  harness.now - order.endsAt >= CHANGES[order.kind].patience

/**
 * True once a step can finish. Starting a joining server finishes when its etcd member is a voter, and a
 * membership change when etcd accepts it or it times out.
 */
export const canOrderFinish = (harness: PlannerHarness, order: HarnessOrder, host: HarnessHost): boolean => {
  if (isRefused(harness, order, host)) return hasMemberChangeTimedOut(harness, order, host)
  const willFail = harness.failures.some(
    ({ kind, host: name, left }) => kind === order.kind && name === host.name && left > 0,
  )
  return joinOf(order, host) === null || willFail || host.facts.etcd === 'voter'
}

export const applyMemberChange = (harness: PlannerHarness, order: HarnessOrder): void => {
  const member = memberOf(harness, order)
  if (member !== undefined) member.facts = { ...member.facts, ...effectOnTargetHost(order) }
}

/** A restored cluster starts with a single member, so all other members are dropped from the list. */
export const dropMembersOnRestore = (
  harness: PlannerHarness,
  order: HarnessOrder,
  { cluster }: HarnessHost,
): void => {
  if (order.kind !== 'k3s.restore') return
  for (const host of harness.hosts.values())
    if (host.cluster === cluster && host.id !== order.host) host.facts = { ...host.facts, listed: 'none' }
}

/** Removes a joining server from etcd after its start failed and was undone. */
export const undoJoin = (order: HarnessOrder, host: HarnessHost): void => {
  if (joinOf(order, host) === null || host.facts.k3s === null) return
  host.facts = { ...host.facts, k3s: { ...host.facts.k3s, state: 'stopped' }, etcd: 'none', listed: 'none' }
}

/** Adds servers that are starting as learners, as soon as etcd accepts them. */
export const addJoiningLearners = (harness: PlannerHarness, cluster: HarnessCluster): void => {
  for (const order of cluster.open) {
    const host = findHostById(harness, order.host)
    if (order.endedAt !== null || host?.online !== true || host.facts.etcd !== 'none') continue
    const join = joinOf(order, host)
    if (join === null || checkAddLearner(leaderViewOf(harness, cluster.name)) !== null) continue
    const { incarnation } = join.params
    host.facts = {
      ...host.facts,
      etcd: 'learner',
      listed: 'learner',
      k3s: {
        role: 'server',
        state: 'starting',
        wasActive: false,
        current: true,
        incarnation,
        certificates: 0,
      },
    }
    logEvent(harness, `${host.name}: etcd learner`)
  }
}

/** Servers that were started without waiting for etcd's quorum come up once a majority runs. */
export const restoreQuorum = (harness: PlannerHarness, cluster: HarnessCluster): void => {
  const voters = [...harness.hosts.values()].filter(
    (host) => host.cluster === cluster.name && host.facts.listed === 'voter',
  )
  const running = voters.filter(({ online, facts }) => online && isK3sRunning(facts.k3s))
  if (running.length < quorumOf(voters.length)) return
  for (const host of running) {
    const { k3s, etcd } = host.facts
    if (k3s?.state === 'starting' && etcd === 'none') {
      host.facts = { ...host.facts, k3s: { ...k3s, state: 'active' }, etcd: 'voter' }
    }
  }
}
