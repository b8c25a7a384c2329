import { againstAdding, againstPromoting, againstRemoving, type SeenMember } from '../etcd-model/changes.ts'
import { careFor, LOOKS_EVERY } from '../etcd-model/learners.ts'
import { peerUrl, quorumOf, votersOf } from '../etcd-model/member.ts'
import type { Refusal } from '../etcd-model/refusals.ts'
import {
  between,
  hear,
  type Machine,
  machineOf,
  type SimMember,
  type SimStore,
  type SimWorld,
} from './world.ts'

const ELECTION = 1_500
/** How long a learner takes to catch up. */
const SYNC = 600

/** True while a member's etcd process is running. */
export const isUp = (world: SimWorld, store: SimStore, { id, machine }: SimMember): boolean => {
  const etcd = machineOf(world, machine).k3s?.etcd ?? null
  return etcd?.store === store && etcd.member === id
}

const hears = (world: SimWorld, a: SimMember, b: SimMember): boolean =>
  hear(world, machineOf(world, a.machine), machineOf(world, b.machine))

/** Counts the running voters that a member can reach, including itself. */
const votesFor = (world: SimWorld, store: SimStore, member: SimMember): number =>
  votersOf(store.members).filter((other) => isUp(world, store, other) && hears(world, member, other)).length

const canLead = (world: SimWorld, store: SimStore, member: SimMember): boolean =>
  !member.learner &&
  isUp(world, store, member) &&
  votesFor(world, store, member) >= quorumOf(votersOf(store.members).length)

/** Returns the current leader if it still reaches a quorum, and null otherwise. */
export const leaderOf = (world: SimWorld, store: SimStore): SimMember | null => {
  const leader = store.members.find(({ id }) => id === store.leader)
  return leader !== undefined && canLead(world, store, leader) ? leader : null
}

/** True if a machine can reach the etcd at a peer URL. */
export const hearsPeer = (world: SimWorld, machine: Machine, peer: string): boolean =>
  world.machines.some(
    (other) =>
      peer === peerUrl(other.ip) && (other.k3s?.etcd ?? null) !== null && hear(world, machine, other),
  )

/** True if a machine's etcd member is running and can reach the leader, so raft requests succeed there. */
export const reachesLeader = (world: SimWorld, { k3s }: Machine): boolean => {
  const own = k3s?.etcd ?? null
  const member = own?.store.members.find(({ id }) => id === own.member)
  const leader = own === null ? null : leaderOf(world, own.store)
  return member !== undefined && leader !== null && hears(world, member, leader)
}

const elect = (world: SimWorld, store: SimStore): void => {
  const now = world.timeline.now()
  if (leaderOf(world, store) !== null) {
    store.lostAt = now
    return
  }
  if (now - store.lostAt < (votersOf(store.members).length === 1 ? 0 : ELECTION)) return
  store.leader = votersOf(store.members).find((member) => canLead(world, store, member))?.id ?? null
}

const link = (world: SimWorld, store: SimStore, member: SimMember): void => {
  const leader = leaderOf(world, store)
  const now = world.timeline.now()
  const isLinked = leader !== null && isUp(world, store, member) && hears(world, member, leader)
  if (!isLinked) {
    member.linkedAt = null
    member.synced &&= !member.learner
    return
  }
  member.linkedAt ??= now
  member.synced ||= now - member.linkedAt >= SYNC
  if (member.synced) member.movedAt = now
}

/**
 * Simulates the periodic check by k3s on the leader, which promotes learners that have caught up and removes
 * stalled ones.
 */
const lookAfterLearners = (world: SimWorld, store: SimStore): void => {
  const leader = leaderOf(world, store)
  const now = world.timeline.now()
  if (
    leader === null ||
    now - store.tickerAt < LOOKS_EVERY ||
    machineOf(world, leader.machine).k3s?.api !== true
  )
    return
  store.tickerAt = now
  for (const member of store.members.filter(({ learner }) => learner)) {
    const care = careFor({ synced: member.synced, stillMs: now - member.movedAt })
    if (care === 'promote') vote(world, store, { member, by: null })
    if (care === 'remove') removeMember(world, store, { id: member.id, by: null })
  }
}

const vote = (
  world: SimWorld,
  store: SimStore,
  { member, by }: { readonly member: SimMember; readonly by: string | null },
): void => {
  member.learner = false
  world.note(`etcd: ${member.machine} votes${by === null ? ' by the clock of k3s' : ''}`)
  world.deed({ what: 'promote', machine: member.machine, store, by })
}

/** Advances every simulated etcd cluster by one half-second tick. */
export const passEtcd = (world: SimWorld): void => {
  for (const store of world.stores) {
    if (store.kind === 'sqlite') continue
    elect(world, store)
    for (const member of store.members) link(world, store, member)
    lookAfterLearners(world, store)
  }
}

/** Lists the members as the leader currently sees them. */
const seenIn = (world: SimWorld, { members, leader }: SimStore): readonly SeenMember[] => {
  const now = world.timeline.now()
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
  world: SimWorld,
  store: SimStore,
  { machine, by }: { readonly machine: Machine; readonly by: string | null },
): SimMember | Refusal => {
  const refusal = againstAdding(seenIn(world, store))
  if (refusal !== null) return refusal
  const member = newMember(world, { machine, name: '', learner: true })
  store.members.push(member)
  world.note(`etcd: ${machine.name} is added as a learner`)
  world.deed({ what: 'add', machine: machine.name, store, by })
  return member
}

/** Creates a member with a random ID. */
export const newMember = (
  world: SimWorld,
  { machine, name, learner }: { readonly machine: Machine; readonly name: string; readonly learner: boolean },
): SimMember => {
  const id = `1${String(between(world, 10 ** 8, 10 ** 9 - 1))}${String(between(world, 10 ** 8, 10 ** 9 - 1))}`
  return {
    id,
    name,
    ip: machine.ip,
    machine: machine.name,
    learner,
    synced: !learner,
    movedAt: world.timeline.now(),
    linkedAt: null,
  }
}

/** The member to change, and the ID of the order that requested it. */
type Change = { readonly id: string; readonly by: string | null }

/** Promotes a learner. Returns etcd's refusal, or null on success. */
export const promote = (world: SimWorld, store: SimStore, { id, by }: Change): Refusal | null => {
  const refusal = againstPromoting(seenIn(world, store), id)
  const member = store.members.find((one) => one.id === id)
  if (refusal === null && member !== undefined) vote(world, store, { member, by })
  return refusal
}

/** Removes a member unconditionally. The member finds out when it next reaches another one. */
export const removeMember = (world: SimWorld, store: SimStore, { id, by }: Change): void => {
  const member = store.members.find((one) => one.id === id)
  if (member === undefined) return
  store.members = store.members.filter((one) => one !== member)
  store.gone.add(id)
  world.note(`etcd: ${member.machine} is removed${by === null ? ' by the clock of k3s' : ''}`)
  world.deed({ what: 'remove', machine: member.machine, store, by })
}

/** Removes a member if etcd allows it. Returns etcd's refusal, or null on success. */
export const takeOut: typeof promote = (world, store, change) => {
  const refusal = againstRemoving(seenIn(world, store), change.id)
  if (refusal === null) removeMember(world, store, change)
  return refusal
}
