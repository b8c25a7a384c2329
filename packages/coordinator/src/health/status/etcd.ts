import {
  compareNames,
  type EtcdFact,
  type EtcdResponse,
  quorumOf,
  isVotingByOwnReport,
  toleratedFailures,
} from '@drover/protocol'
import { serverIdsOf } from '../../backups/snapshots/restore-candidates.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { StoredClusterObservation } from '../../store/hosts.ts'
import {
  isReachableByEtcdPeers,
  isCurrentVoter,
  type EtcdReport,
  etcdReportsOf,
} from '../../fleet/state/etcd-reports.ts'
import { isPeerAt } from '../../fleet/state/etcd-member-list.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'

type ListedMember = NonNullable<EtcdFact['members']>[number]

/**
 * Returns etcd's member list from the first available source: a fresh server report, a stale list that has
 * more members than there are reporting servers, or each member's report about itself.
 */
const memberListOf = (reports: readonly EtcdReport[]): readonly ListedMember[] =>
  reports.find(({ etcd: { members }, isFresh }) => isFresh && members !== null)?.etcd.members ??
  reports.find(({ etcd: { members } }) => members !== null && members.length > reports.length)?.etcd
    .members ??
  reports.map(({ host, etcd: { id, member } }) => ({
    id,
    name: host.name,
    peer: '',
    learner: member === 'learner',
  }))

const nodesOf = ({ host, isFresh }: EtcdReport): StoredClusterObservation['nodes'] =>
  isFresh ? (host.facts?.value.cluster?.nodes ?? null) : null

/** Returns the EtcdIsVoter condition of a host's Node, from the newest server report that includes Nodes. */
const etcdIsVoterCondition = (reports: readonly EtcdReport[], name: string | null): boolean | null => {
  const nodes = reports.map(nodesOf).find((one) => one !== null)
  return (name === null ? undefined : nodes?.[name]?.etcdIsVoter) ?? null
}

/** Returns the peers that a member reports no connection to, or null if it has no fresh report on its peers. */
const disconnectedPeersOf = ({ etcd: { id, members }, peers, isFresh }: EtcdReport): string[] | null =>
  members === null || peers === null || !isFresh
    ? null
    : members.filter((one) => one.id !== id && !peers.includes(one.id)).map(({ name, peer }) => name || peer)

/**
 * A voter is healthy if it reports that it takes part in the quorum, which it does even when etcd is full. A
 * learner can't vote, so it only needs to report itself healthy and know a leader.
 */
const isMemberHealthy = (etcd: EtcdFact): boolean =>
  isVotingByOwnReport(etcd) || (etcd.healthy && etcd.leader !== null)

type SelfReport = Pick<EtcdResponse['members'][number], 'host' | 'healthy' | 'apart' | 'seenAt'>

/** Returns a member's status as reported by its own host. Its health is included only if the report is fresh. */
const selfReportOf = (own: EtcdReport | undefined): SelfReport => {
  if (own === undefined) return { host: null, healthy: null, apart: null, seenAt: null }
  const { host, etcd, isFresh, seenAt } = own
  return {
    host: host.name,
    healthy: isFresh ? isMemberHealthy(etcd) : null,
    apart: disconnectedPeersOf(own),
    seenAt,
  }
}

/** A stopped member reports nothing about itself, so its server is found by the address in its peer URL. */
const serverAtPeer = (state: FleetState, cluster: ClusterRow, peer: string): string | null => {
  const id = serverIdsOf(cluster).find((one) => isPeerAt(peer, cluster.resolved.node[one]?.ip))
  return id === undefined ? null : hostNameOf(state, id)
}

type MemberContext = {
  readonly leader: string | null
  readonly server: string | null
  /** The names of the servers' Nodes, by host name. */
  readonly nodeNames: ReadonlyMap<string | null, string | undefined>
}

const etcdMemberView = (
  listed: ListedMember,
  reports: readonly EtcdReport[],
  { leader, server, nodeNames }: MemberContext,
): EtcdResponse['members'][number] => {
  const own = selfReportOf(reports.find(({ etcd }) => etcd.id === listed.id))
  // A server that reports a different member ID has rejoined etcd, so this member no longer belongs to that
  // server.
  const host = own.host ?? (reports.some((one) => one.host.name === server) ? null : server)
  return {
    id: listed.id,
    name: listed.name,
    member: listed.learner ? 'learner' : 'voter',
    leader: listed.id === leader,
    etcdIsVoter: etcdIsVoterCondition(reports, nodeNames.get(host) ?? host),
    peer: listed.peer === '' ? null : listed.peer,
    ...own,
    host,
    healthy: own.healthy ?? isReachableByEtcdPeers(reports, listed.id),
  }
}

/** Returns true while the approved datastore is etcd but the data is still in SQLite. */
const isMigrationPending = ({ hosts }: FleetState, { resolved: { seed } }: ClusterRow): boolean =>
  hosts.get(seed)?.facts?.value.facts.k3s?.datastore === 'sqlite'

/**
 * Builds the view of a cluster's etcd members and fault tolerance as of `now` (ms). Returns null for SQLite
 * clusters.
 */
export const etcdView = (state: FleetState, cluster: ClusterRow, now: number): EtcdResponse | null => {
  const { etcd: timing } = cluster.resolved
  if (timing === undefined || isMigrationPending(state, cluster)) return null
  const reports = etcdReportsOf(state, cluster, now)
  const leader = reports.find(({ etcd, isFresh }) => isFresh && etcd.leader !== null)?.etcd.leader ?? null
  const list = memberListOf(reports)
  const nodeNames = new Map(
    serverIdsOf(cluster).map((id) => [hostNameOf(state, id), cluster.resolved.node[id]?.name]),
  )
  const members = list.map((listed) =>
    etcdMemberView(listed, reports, { leader, nodeNames, server: serverAtPeer(state, cluster, listed.peer) }),
  )
  const voting = members.filter(({ member }) => member === 'voter')
  const voters = voting.length
  const quorum = quorumOf(voters)
  // If any voter currently knows a leader, etcd has a quorum. Count at least a quorum of members as healthy,
  // even if the Drover agents are too old to report which ones.
  const proved = reports.some(isCurrentVoter) ? quorum : 0
  const healthy = Math.max(proved, voting.filter((member) => member.healthy === true).length)
  return {
    members: members.toSorted((a, b) => compareNames(a.host ?? a.name, b.host ?? b.name)),
    voters,
    healthy,
    quorum,
    tolerates: Math.min(toleratedFailures(voters), Math.max(0, healthy - quorum)),
    ...timing,
  }
}
