import { compareNames, type EtcdFact, type EtcdResponse, isVotingByOwnReport } from '@drover/protocol'
import type { ClusterRow } from '../../store/clusters.ts'
import type { StoredClusterObservation } from '../../store/hosts.ts'
import { type EtcdReport, etcdReportsOf } from '../../fleet/state/etcd-reports.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { type KnownMemberList, knownMemberListOf, quorumOfCluster } from '../../fleet/state/quorum.ts'

type ListedMember = KnownMemberList['members'][number]

/** Old Drover agents report no list, but only their own member. */
const memberIn = ({ host, etcd: { id, member } }: EtcdReport): ListedMember => {
  const learner = member === 'learner'
  return { id, name: host.name, peer: '', learner, host: host.id, isLearner: learner, isReached: false }
}

/** An old list is shown only if it has a member that no server reports as its own. */
const listOf = (known: KnownMemberList | null, reports: readonly EtcdReport[]): readonly ListedMember[] => {
  const isCurrent = reports.some(({ isFresh, etcd }) => isFresh && etcd.members !== null)
  return known !== null && (isCurrent || known.members.length > reports.length)
    ? known.members
    : reports.map(memberIn)
}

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

type SelfReport = Pick<EtcdResponse['members'][number], 'healthy' | 'apart' | 'seenAt'>

/** Returns a member's status as reported by its own host. Its health is included only if the report is fresh. */
const selfReportOf = (own: EtcdReport | undefined): SelfReport => {
  if (own === undefined) return { healthy: null, apart: null, seenAt: null }
  const { etcd, isFresh, seenAt } = own
  return { healthy: isFresh ? isMemberHealthy(etcd) : null, apart: disconnectedPeersOf(own), seenAt }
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
  const list = listOf(knownMemberListOf(state, cluster, now), reports)
  const members = list.map(({ id, name, peer, isLearner, isReached, host: hostId }) => {
    const own = selfReportOf(reports.find(({ etcd }) => etcd.id === id))
    const host = hostId === undefined ? null : hostNameOf(state, hostId)
    return {
      id,
      name,
      member: isLearner ? ('learner' as const) : ('voter' as const),
      leader: id === leader,
      etcdIsVoter: etcdIsVoterCondition(reports, (hostId && cluster.resolved.node[hostId]?.name) ?? host),
      peer: peer === '' ? null : peer,
      ...own,
      host,
      healthy: own.healthy ?? (isReached || null),
    }
  })
  const { voters, voting, needed, state: verdict, areVotersKnown } = quorumOfCluster(state, cluster, now)
  return {
    members: members.toSorted((a, b) => compareNames(a.host ?? a.name, b.host ?? b.name)),
    voters: voters.length,
    healthy: voting,
    quorum: needed,
    tolerates: Math.max(0, voting - needed),
    ...((verdict === 'unknown' || (verdict === 'lost' && !areVotersKnown)) && { unknown: true }),
    ...timing,
  }
}
