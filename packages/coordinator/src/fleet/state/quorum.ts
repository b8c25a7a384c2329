// Collects what a cluster's quorum is judged by.
import {
  DEFAULT_REPORTED_FACTS,
  type EtcdRecord,
  type HostId,
  isK3sRunning,
  isVotingByOwnReport,
  nodeIpFromConfig,
  type ReportedFacts,
  type Time,
} from '@drover/protocol'
import {
  compareEvidence,
  judgeQuorum,
  type Provenance,
  type MemberList,
  type Quorum,
  type ServerReport,
} from '../../core/quorum/judge-quorum.ts'
import { LOST_DATA, SYMPTOMS_OF_LOST_QUORUM } from '../../core/health/quorum.ts'
import { hasFreshReport } from '../../core/planner/cluster-state/freshness.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { isPeerAt, nodeNameOfMember, serverNamedLike } from './etcd-member-list.ts'
import { type EtcdReport, etcdReportsOf, isCurrentVoter, isReachableByEtcdPeers } from './etcd-reports.ts'
import { defineFeatureState, deleteKey } from './feature-state.ts'
import { isDataInEtcd } from '../../core/planner/cluster-state/datastore.ts'
import type { FleetState } from './fleet-state.ts'
import { hasNewNodeAddress } from './new-addresses.ts'
import { isHostOnline, serverHostsOf, serverIdsIn } from './queries.ts'

type ReportedMember = EtcdRecord['members'][number]

type Evidence = Provenance & Pick<EtcdRecord, 'members'>

export type KnownMemberList = Omit<MemberList, 'members'> & {
  readonly members: readonly (MemberList['members'][number] & ReportedMember)[]
}

/** Drover agents before 0.42.0 report no list once k3s has exited, and a server may be wiped with its record. */
const lastListsOf = defineFeatureState(() => new Map<string, Evidence>(), { onClusterDeleted: deleteKey })

/** Returns all lists that a cluster's servers report or remember, the newest first. */
const evidenceOf = (
  state: FleetState,
  cluster: ClusterRow,
  reports: readonly EtcdReport[],
): readonly Evidence[] => {
  const running = reports.flatMap((report) => {
    const {
      host,
      etcd: { members, raftIndex: index },
      seenAt,
    } = report
    const incarnation = host.facts?.value.facts.claim?.incarnation ?? 0
    const isCurrent = isCurrentVoter(report)
    // A server's record has the exact place of the same list.
    const isNeeded = isCurrent || host.facts?.value.facts.etcdRecord === undefined
    return members !== null && isNeeded ? { members, index, incarnation, seenAt, isCurrent } : []
  })
  const remembered = serverHostsOf(state, cluster.resolved.roles).flatMap(({ facts }) => {
    const { etcdRecord, claim } = facts?.value.facts ?? DEFAULT_REPORTED_FACTS
    const isOwn = etcdRecord !== undefined && claim?.cluster === cluster.name
    return isOwn ? { ...etcdRecord, seenAt: facts?.seenAt ?? 0, isCurrent: false } : []
  })
  const last = lastListsOf(state).get(cluster.name) ?? []
  const all = [running, remembered, last].flat().toSorted(compareEvidence)
  if (all[0]?.isCurrent === true) lastListsOf(state).set(cluster.name, { ...all[0], isCurrent: false })
  return all
}

/** Returns the hosts that report an etcd of the cluster, although a restored database doesn't have them. */
const unrecordedServersOf = ({ hosts }: FleetState, { name, resolved }: ClusterRow): readonly HostRow[] =>
  [...hosts.values()].filter(({ id, facts }) => {
    const { claim, k3s } = facts?.value.facts ?? DEFAULT_REPORTED_FACTS
    return claim?.cluster === name && k3s?.datastore === 'etcd' && resolved.roles[id] !== 'server'
  })

export const configuredIpOf = ({ facts }: HostRow): string | undefined =>
  nodeIpFromConfig(facts?.value.facts.config?.text ?? '') ?? undefined

/** Returns the newest member list of each incarnation of which one is known, the newest first. */
export const knownMemberListsOf = (
  state: FleetState,
  cluster: ClusterRow,
  now: Time,
): readonly KnownMemberList[] => {
  const { resolved } = cluster
  const reports = etcdReportsOf(state, cluster, now)
  const hostOf = ({ id, name, peer }: ReportedMember): HostId | undefined => {
    const owner =
      reports.find(({ etcd }) => etcd.id === id)?.host ??
      serverHostsOf(state, resolved.roles).find(({ facts }) => facts?.value.facts.etcdRecord?.id === id)
    if (owner !== undefined) return owner.id
    const server =
      serverNamedLike(state, resolved, name) ??
      serverIdsIn(resolved.roles).find((one) => isPeerAt(peer, resolved.node[one]?.ip)) ??
      unrecordedServersOf(state, cluster).find((host) => isPeerAt(peer, configuredIpOf(host)))?.id
    // A server that reports another ID has joined again, so the member is no longer its own.
    return reports.some(({ host }) => host.id === server) ? undefined : server
  }
  return evidenceOf(state, cluster, reports)
    .filter((list, at, all) => list.incarnation !== all[at - 1]?.incarnation)
    .map(({ incarnation, seenAt, members }) => ({
      incarnation,
      seenAt,
      members: members.map((member) => ({
        ...member,
        host: hostOf(member),
        node: nodeNameOfMember(member.name),
        isLearner: member.learner,
        isReached: isReachableByEtcdPeers(reports, member.id) === true,
      })),
    }))
}

export const knownMemberListOf = (
  state: FleetState,
  cluster: ClusterRow,
  now: Time,
): KnownMemberList | null => knownMemberListsOf(state, cluster, now)[0] ?? null

const isRemoved = ({ health }: ReportedFacts): boolean => health?.k3s?.reason === 'MemberRemoved'

const isUnfit = (facts: ReportedFacts): boolean =>
  isRemoved(facts) || facts.drift.datastore !== undefined || LOST_DATA.has(facts.health?.k3s?.reason ?? '')

const isVoting = ({ k3s, etcd }: ReportedFacts): boolean =>
  k3s?.datastore === 'sqlite' ? k3s.state === 'active' : isVotingByOwnReport(etcd)

const k3sStateOf = (facts: ReportedFacts): ServerReport['k3s'] => {
  const { status, reason = '' } = facts.health?.k3s ?? {}
  // A k3s that keeps exiting may vote for a moment after each start.
  if (isVoting(facts) && status !== 'failed') return 'voting'
  if (isUnfit(facts)) return 'unfit'
  const isStarting = status === 'failed' ? SYMPTOMS_OF_LOST_QUORUM.has(reason) : isK3sRunning(facts.k3s)
  return isStarting ? 'starting' : 'down'
}

const incarnationOf = ({ k3s, claim }: ReportedFacts): number | null =>
  k3s?.role === 'server' ? (claim ?? k3s).incarnation : null

const reportOf = (host: HostRow, resolved: ClusterRow['resolved'], isFresh: boolean): ServerReport => {
  const facts = host.facts?.value.facts ?? DEFAULT_REPORTED_FACTS
  return {
    id: host.id,
    k3s: isFresh ? k3sStateOf(facts) : 'offline',
    incarnation: incarnationOf(facts),
    hasMoved: hasNewNodeAddress(resolved, host),
    isJoining: facts.k3s?.wasActive !== true,
    isEmpty: !isK3sRunning(facts.k3s) && facts.k3s?.datastore === undefined,
    isOnSqlite: facts.k3s?.datastore === 'sqlite',
    isRemoved: isRemoved(facts),
  }
}

export const quorumOfCluster = (state: FleetState, cluster: ClusterRow, now: Time): Quorum => {
  const { resolved } = cluster
  const report = (host: HostRow): ServerReport =>
    reportOf(
      host,
      resolved,
      host.facts !== null && isHostOnline(state, host) && hasFreshReport(host.facts, now),
    )
  const reports = serverHostsOf(state, resolved.roles).map(report)
  const list = knownMemberListOf(state, cluster, now)
  if (reports.every(({ incarnation }) => (incarnation ?? 0) <= resolved.incarnation))
    return judgeQuorum(reports, list)
  // If the database has missed a restore or a move, so have the reports that it has of offline servers.
  const recorded = reports.map((one) => (one.k3s === 'offline' ? { ...one, incarnation: null } : one))
  const joined = unrecordedServersOf(state, cluster)
    .map(report)
    .filter(({ incarnation }) => (incarnation ?? 0) > resolved.incarnation)
  return judgeQuorum([...recorded, ...joined], list)
}

export const runsOnEtcd = ({ hosts }: FleetState, { resolved }: ClusterRow): boolean =>
  isDataInEtcd(resolved, hosts.get(resolved.seed)?.facts?.value.facts.k3s?.datastore)
