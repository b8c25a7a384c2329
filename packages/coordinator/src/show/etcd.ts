import { byName, type EtcdFact, type EtcdShown, quorumOf, saysItVotes, toleratedBy } from '@drover/protocol'
import type { ClusterRow } from '../store/clusters.ts'
import type { StoredSight } from '../store/hosts.ts'
import { heardByOthers, isVoting, type Told, toldBy } from '../world/etcd-told.ts'
import type { World } from '../world/world.ts'

type Listed = NonNullable<EtcdFact['members']>[number]

/**
 * Returns etcd's member list from a fresh report, or from a stale one if a member has stopped reporting
 * since. If no server reports a list, builds one from the members' reports about themselves.
 */
const listOf = (told: readonly Told[]): readonly Listed[] =>
  told.find(({ etcd: { members }, isFresh }) => isFresh && members !== null)?.etcd.members ??
  told.find(({ etcd: { members } }) => members !== null && members.length > told.length)?.etcd.members ??
  told.map(({ host, etcd: { id, member } }) => ({
    id,
    name: host.name,
    peer: '',
    learner: member === 'learner',
  }))

const nodesOf = ({ host, isFresh }: Told): StoredSight['nodes'] =>
  isFresh ? (host.facts?.value.cluster?.nodes ?? null) : null

/** Returns the EtcdIsVoter condition of a host's Node, from the newest server report that includes Nodes. */
const conditionOf = (told: readonly Told[], name: string | null): boolean | null => {
  const nodes = told.map(nodesOf).find((one) => one !== null)
  return (name === null ? undefined : nodes?.[name]?.etcdIsVoter) ?? null
}

/**
 * Returns the peers that a member reports no connection to, or null if it has no fresh report on its peers.
 */
const apartFrom = ({ etcd: { id, members }, peers, isFresh }: Told): string[] | null =>
  members === null || peers === null || !isFresh
    ? null
    : members.filter((one) => one.id !== id && !peers.includes(one.id)).map(({ name, peer }) => name || peer)

/**
 * A member is healthy if it reports that it votes, which it does even when etcd is full. A learner can't
 * vote, so it only needs to be healthy and know a leader.
 */
const isWell = (etcd: EtcdFact): boolean => saysItVotes(etcd) || (etcd.healthy && etcd.leader !== null)

type Own = Pick<EtcdShown['members'][number], 'host' | 'healthy' | 'apart' | 'seenAt'>

/**
 * Returns a member's status as reported by its own host. Its health is included only if the report is fresh.
 */
const ownWord = (own: Told | undefined): Own => {
  if (own === undefined) return { host: null, healthy: null, apart: null, seenAt: null }
  const { host, etcd, isFresh, seenAt } = own
  return {
    host: host.name,
    healthy: isFresh ? isWell(etcd) : null,
    apart: apartFrom(own),
    seenAt,
  }
}

const showMember = (
  listed: Listed,
  told: readonly Told[],
  leader: string | null,
): EtcdShown['members'][number] => {
  const own = ownWord(told.find(({ etcd }) => etcd.id === listed.id))
  return {
    id: listed.id,
    name: listed.name,
    member: listed.learner ? 'learner' : 'voter',
    leader: listed.id === leader,
    etcdIsVoter: conditionOf(told, own.host),
    peer: listed.peer === '' ? null : listed.peer,
    ...own,
    healthy: own.healthy ?? heardByOthers(told, listed.id),
  }
}

/** Returns true while the approved datastore is etcd but the data is still in SQLite. */
const isToGrow = ({ hosts }: World, { settled: { seed } }: ClusterRow): boolean =>
  hosts.get(seed)?.facts?.value.facts.k3s?.datastore === 'sqlite'

/**
 * Builds the view of a cluster's etcd members and fault tolerance as of `now` (ms). Returns null for SQLite
 * clusters.
 */
export const showEtcd = (world: World, cluster: ClusterRow, now: number): EtcdShown | null => {
  const { etcd: timing } = cluster.settled
  if (timing === undefined || isToGrow(world, cluster)) return null
  const told = toldBy(world, cluster, now)
  const leader = told.find(({ etcd, isFresh }) => isFresh && etcd.leader !== null)?.etcd.leader ?? null
  const list = listOf(told)
  const members = list.map((listed) => showMember(listed, told, leader))
  const voting = members.filter(({ member }) => member === 'voter')
  const voters = voting.length
  const quorum = quorumOf(voters)
  // A member that knows a leader proves that there is a quorum, even if the Drover agents are too old to
  // report who is in it.
  const proved = told.some(isVoting) ? quorum : 0
  const healthy = Math.max(proved, voting.filter((member) => member.healthy === true).length)
  return {
    members: members.toSorted((a, b) => byName(a.host ?? a.name, b.host ?? b.name)),
    voters,
    healthy,
    quorum,
    tolerates: Math.min(toleratedBy(voters), Math.max(0, healthy - quorum)),
    ...timing,
  }
}
