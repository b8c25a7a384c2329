import {
  checkAddLearner,
  checkPromoteLearner,
  checkRemoveMember,
  type MemberSeenByLeader,
} from '../etcd-model/membership-changes.ts'
import { decideLearnerAction, LEARNER_CHECK_INTERVAL_MS } from '../etcd-model/learners.ts'
import { peerUrl, quorumOf, votersOf } from '../etcd-model/member.ts'
import type { EtcdRefusal } from '../etcd-model/refusals.ts'
import {
  randomBetween,
  areConnected,
  type SimMachine,
  machineByName,
  type SimEtcdMember,
  type SimDatastore,
  type Simulation,
} from './simulation.ts'

const ELECTION_MS = 1_500
/** How long a learner takes to catch up. */
const SYNC_MS = 600

/** True while a member's etcd process is running. */
export const isMemberRunning = (
  sim: Simulation,
  store: SimDatastore,
  { id, machine }: SimEtcdMember,
): boolean => {
  const etcd = machineByName(sim, machine).k3s?.etcd ?? null
  return etcd?.store === store && etcd.member === id
}

const membersConnected = (sim: Simulation, a: SimEtcdMember, b: SimEtcdMember): boolean =>
  areConnected(sim, machineByName(sim, a.machine), machineByName(sim, b.machine))

/** Counts the running voters that a member can reach, including itself. */
const votesFor = (sim: Simulation, store: SimDatastore, member: SimEtcdMember): number =>
  votersOf(store.members).filter(
    (other) => isMemberRunning(sim, store, other) && membersConnected(sim, member, other),
  ).length

const canLead = (sim: Simulation, store: SimDatastore, member: SimEtcdMember): boolean =>
  !member.learner &&
  isMemberRunning(sim, store, member) &&
  votesFor(sim, store, member) >= quorumOf(votersOf(store.members).length)

/** Returns the current leader if it still reaches a quorum, and null otherwise. */
export const etcdLeaderOf = (sim: Simulation, store: SimDatastore): SimEtcdMember | null => {
  const leader = store.members.find(({ id }) => id === store.leader)
  return leader !== undefined && canLead(sim, store, leader) ? leader : null
}

/** Returns the datastore of the etcd at a peer URL, if a machine can reach it. */
export const storeAtPeer = (sim: Simulation, machine: SimMachine, peer: string): SimDatastore | undefined =>
  sim.machines.find(
    (other) =>
      peer === peerUrl(other.ip) && (other.k3s?.etcd ?? null) !== null && areConnected(sim, machine, other),
  )?.k3s?.etcd?.store

/** True if a machine can reach the etcd at a peer URL. */
export const canReachPeer = (sim: Simulation, machine: SimMachine, peer: string): boolean =>
  storeAtPeer(sim, machine, peer) !== undefined

/** True if a machine's etcd member is running and can reach the leader, so raft requests succeed there. */
export const reachesLeader = (sim: Simulation, { k3s }: SimMachine): boolean => {
  const own = k3s?.etcd ?? null
  const member = own?.store.members.find(({ id }) => id === own.member)
  const leader = own === null ? null : etcdLeaderOf(sim, own.store)
  return member !== undefined && leader !== null && membersConnected(sim, member, leader)
}

const elect = (sim: Simulation, store: SimDatastore): void => {
  const now = sim.timeline.now()
  if (etcdLeaderOf(sim, store) !== null) {
    store.lostAt = now
    return
  }
  if (now - store.lostAt < (votersOf(store.members).length === 1 ? 0 : ELECTION_MS)) return
  store.leader = votersOf(store.members).find((member) => canLead(sim, store, member))?.id ?? null
}

const updateLeaderLink = (sim: Simulation, store: SimDatastore, member: SimEtcdMember): void => {
  const leader = etcdLeaderOf(sim, store)
  const now = sim.timeline.now()
  const isLinked =
    leader !== null && isMemberRunning(sim, store, member) && membersConnected(sim, member, leader)
  if (!isLinked) {
    member.linkedAt = null
    member.synced &&= !member.learner
    return
  }
  member.linkedAt ??= now
  member.synced ||= now - member.linkedAt >= SYNC_MS
  if (member.synced) member.movedAt = now
}

/**
 * Simulates the periodic check by k3s on the leader, which promotes learners that have caught up and removes
 * stalled ones.
 */
const checkLearners = (sim: Simulation, store: SimDatastore): void => {
  const leader = etcdLeaderOf(sim, store)
  const now = sim.timeline.now()
  if (
    leader === null ||
    now - store.tickerAt < LEARNER_CHECK_INTERVAL_MS ||
    machineByName(sim, leader.machine).k3s?.api !== true
  )
    return
  store.tickerAt = now
  for (const member of store.members.filter(({ learner }) => learner)) {
    const action = decideLearnerAction({ synced: member.synced, stillMs: now - member.movedAt })
    if (action === 'promote') makeVoter(sim, store, { member, by: null })
    if (action === 'remove') removeMember(sim, store, { id: member.id, by: null })
  }
}

const makeVoter = (
  sim: Simulation,
  store: SimDatastore,
  { member, by }: { readonly member: SimEtcdMember; readonly by: string | null },
): void => {
  member.learner = false
  sim.note(`etcd: ${member.machine} votes${by === null ? ' by the clock of k3s' : ''}`)
  sim.recordEvent({ what: 'promote', machine: member.machine, store, by })
}

/** Advances every simulated etcd cluster by one half-second tick. */
export const tickEtcd = (sim: Simulation): void => {
  for (const store of sim.stores) {
    if (store.kind === 'sqlite') continue
    elect(sim, store)
    for (const member of store.members) updateLeaderLink(sim, store, member)
    checkLearners(sim, store)
  }
}

/** Lists the members as the leader currently sees them. */
const leaderViewOf = (sim: Simulation, { members, leader }: SimDatastore): readonly MemberSeenByLeader[] => {
  const now = sim.timeline.now()
  return members.map(({ id, name, learner, synced, linkedAt }) => ({
    id,
    name,
    learner,
    synced,
    connectedMs: id === leader ? Infinity : linkedAt === null ? null : now - linkedAt,
  }))
}

/** Adds a learner, which has no name until it starts. Returns the member or etcd's refusal. */
export const addLearner = (
  sim: Simulation,
  store: SimDatastore,
  { machine, by }: { readonly machine: SimMachine; readonly by: string | null },
): SimEtcdMember | EtcdRefusal => {
  const refusal = checkAddLearner(leaderViewOf(sim, store))
  if (refusal !== null) return refusal
  const member = createSimMember(sim, { machine, name: '', learner: true })
  store.members.push(member)
  sim.note(`etcd: ${machine.name} is added as a learner`)
  sim.recordEvent({ what: 'add', machine: machine.name, store, by })
  return member
}

/** Creates a member with a random ID. */
export const createSimMember = (
  sim: Simulation,
  {
    machine,
    name,
    learner,
  }: { readonly machine: SimMachine; readonly name: string; readonly learner: boolean },
): SimEtcdMember => {
  const id = `1${String(randomBetween(sim, 10 ** 8, 10 ** 9 - 1))}${String(randomBetween(sim, 10 ** 8, 10 ** 9 - 1))}`
  return {
    id,
    name,
    ip: machine.ip,
    machine: machine.name,
    learner,
    synced: !learner,
    movedAt: sim.timeline.now(),
    linkedAt: null,
  }
}

/**
 * The etcd member to change, and the ID of the step order that requested the change. `by` is null if k3s did
 * it by itself.
 */
type Change = { readonly id: string; readonly by: string | null }

/** Promotes a learner. Returns etcd's refusal, or null on success. */
export const tryPromoteLearner = (
  sim: Simulation,
  store: SimDatastore,
  { id, by }: Change,
): EtcdRefusal | null => {
  const refusal = checkPromoteLearner(leaderViewOf(sim, store), id)
  const member = store.members.find((one) => one.id === id)
  if (refusal === null && member !== undefined) makeVoter(sim, store, { member, by })
  return refusal
}

/** Removes a member unconditionally. The member finds out when it next reaches another one. */
export const removeMember = (sim: Simulation, store: SimDatastore, { id, by }: Change): void => {
  const member = store.members.find((one) => one.id === id)
  if (member === undefined) return
  store.members = store.members.filter((one) => one !== member)
  store.gone.add(id)
  sim.note(`etcd: ${member.machine} is removed${by === null ? ' by the clock of k3s' : ''}`)
  sim.recordEvent({ what: 'remove', machine: member.machine, store, by })
}

/** Removes a member if etcd allows it. Returns etcd's refusal, or null on success. */
export const tryRemoveMember: typeof tryPromoteLearner = (sim, store, change) => {
  const refusal = checkRemoveMember(leaderViewOf(sim, store), change.id)
  if (refusal === null) removeMember(sim, store, change)
  return refusal
}
