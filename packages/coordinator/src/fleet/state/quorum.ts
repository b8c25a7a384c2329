// Collects what a cluster's quorum is judged by.
import {
  DEFAULT_REPORTED_FACTS,
  type EtcdFact,
  type HostId,
  isK3sRunning,
  isVotingByOwnReport,
  nodeIpFromConfig,
  type ReportedFacts,
  type Time,
} from '@drover/protocol'
import {
  judgeQuorum,
  type MemberList,
  type Quorum,
  type ServerReport,
} from '../../core/quorum/judge-quorum.ts'
import { LOST_DATA, SYMPTOMS_OF_LOST_QUORUM } from '../../core/health/quorum.ts'
import { hasFreshReport } from '../../core/planner/cluster-state/freshness.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { isPeerAt, serverNamedLike } from './etcd-member-list.ts'
import { type EtcdReport, etcdReportsOf, isCurrentVoter, isReachableByEtcdPeers } from './etcd-reports.ts'
import { defineFeatureState, deleteKey } from './feature-state.ts'
import { isDataInEtcd } from '../../core/planner/cluster-state/datastore.ts'
import type { FleetState } from './fleet-state.ts'
import { hasNewNodeAddress } from './new-addresses.ts'
import { isHostOnline, serverHostsOf, serverIdsIn } from './queries.ts'

type ReportedMember = NonNullable<EtcdFact['members']>[number]
type ReportedList = Omit<MemberList, 'members'> & { readonly members: readonly ReportedMember[] }

export type KnownMemberList = Omit<MemberList, 'members'> & {
  readonly members: readonly (MemberList['members'][number] & ReportedMember)[]
}

/** k3s exits without a quorum, and its server then reports no list. */
const lastListsOf = defineFeatureState(() => new Map<string, ReportedList>(), { onClusterDeleted: deleteKey })

const listIn = ({ host, etcd: { members }, seenAt }: EtcdReport): readonly ReportedList[] =>
  members === null ? [] : [{ members, seenAt, incarnation: host.facts?.value.facts.claim?.incarnation ?? 0 }]

const newestListOf = (state: FleetState, { name }: ClusterRow, reports: readonly EtcdReport[]) => {
  const ofVoters = reports.filter(({ etcd }) => isVotingByOwnReport(etcd))
  const last = lastListsOf(state).get(name)
  // The first list of the newest incarnation wins.
  const [newest] = [
    ...reports.filter(isCurrentVoter).flatMap(listIn),
    ...[...ofVoters.flatMap(listIn), ...(last ? [last] : [])].toSorted((a, b) => b.seenAt - a.seenAt),
    ...reports.flatMap(listIn),
  ].toSorted((a, b) => b.incarnation - a.incarnation)
  if (newest !== undefined) lastListsOf(state).set(name, newest)
  return newest
}

/** Returns the hosts that report an etcd of the cluster, although a restored database doesn't have them. */
const unrecordedServersOf = ({ hosts }: FleetState, { name, resolved }: ClusterRow): readonly HostRow[] =>
  [...hosts.values()].filter(({ id, facts }) => {
    const { claim, k3s } = facts?.value.facts ?? DEFAULT_REPORTED_FACTS
    return claim?.cluster === name && k3s?.datastore === 'etcd' && resolved.roles[id] !== 'server'
  })

const configuredIpOf = ({ facts }: HostRow): string | undefined =>
  nodeIpFromConfig(facts?.value.facts.config?.text ?? '') ?? undefined

/** Returns the newest member list that a server has reported, or null. */
export const knownMemberListOf = (
  state: FleetState,
  cluster: ClusterRow,
  now: Time,
): KnownMemberList | null => {
  const { resolved } = cluster
  const reports = etcdReportsOf(state, cluster, now)
  const list = newestListOf(state, cluster, reports)
  const hostOf = ({ id, name, peer }: ReportedMember): HostId | undefined => {
    const owner = reports.find(({ etcd }) => etcd.id === id)?.host.id
    const server =
      serverNamedLike(state, resolved, name) ??
      serverIdsIn(resolved.roles).find((one) => isPeerAt(peer, resolved.node[one]?.ip)) ??
      unrecordedServersOf(state, cluster).find((host) => isPeerAt(peer, configuredIpOf(host)))?.id
    // A server that reports another ID has joined again, so the member is no longer its own.
    return owner ?? (reports.some(({ host }) => host.id === server) ? undefined : server)
  }
  if (list === undefined) return null
  const members = list.members.map((member) => ({
    ...member,
    host: hostOf(member),
    isLearner: member.learner,
    isReached: isReachableByEtcdPeers(reports, member.id) === true,
  }))
  return { ...list, members }
}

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
    isListed: isRemoved(facts) ? false : null,
    isGivenUp: resolved.lost?.[host.id] !== undefined,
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
