import {
  type HostId,
  type HostView,
  type PlannerInput,
  etcdStaleAfterMs,
  isVotingMember,
  isK3sRunning,
} from '@drover/protocol'
import { hasLostData } from './host-state.ts'
import { hasFreshReport } from './freshness.ts'

/** A server's status in the cluster's datastore. */
export type Membership =
  /** The server holds no data and hasn't started joining. */
  | 'none'
  /** The server is joining: k3s is starting for the first time, or its learner isn't promoted yet. */
  | 'joining'
  /**
   * The server stopped joining and left an etcd learner behind. No other server can join until that learner
   * is removed.
   */
  | 'lost'
  /** The server holds data, but its k3s isn't running. */
  | 'stopped'
  /** The server votes, according to its own report. During its first start, another member's report is enough. */
  | 'voter'
  /** The server last reported that it votes, but that report is slightly too old to allow a membership change. */
  | 'late'
  /** The server holds data, but it doesn't vote or is unreachable. */
  | 'silent'

/** The part of the planner input that determines a server's membership. */
type MembershipObservation = Pick<PlannerInput, 'now' | 'isPaced' | 'resolved' | 'view' | 'open'>

/** How long a host may be offline before the planner stops waiting. It may only have lost its connection. */
const OFFLINE_GRACE_MS = 60_000

/** True once a host has been offline so long that its work in progress is no longer awaited. */
export const isOfflinePastGrace = (
  { now }: Pick<MembershipObservation, 'now'>,
  { online }: HostView,
): boolean => !online.value && now - online.seenAt >= OFFLINE_GRACE_MS

/** Before a change of membership, each member is asked for a report, and the age limit is tighter. */
const isVoteReportLate = ({ now, isPaced }: MembershipObservation, { seenAt, readMs }: HostView): boolean =>
  isPaced === true && now - (seenAt ?? 0) > etcdStaleAfterMs(readMs)

/**
 * False if the first server has restored a snapshot and this server's data predates that restore. Any etcd
 * vote it has belongs to the old cluster.
 */
const isInCurrentIncarnation = (
  { view, resolved: { seed, incarnation } }: MembershipObservation,
  { own }: HostView,
): boolean => {
  const current = Math.min(incarnation, view.hosts[seed]?.own.claim?.incarnation ?? incarnation)
  return (own.claim?.incarnation ?? current) >= current
}

const isRunning = ({ own: { k3s } }: HostView): boolean => isK3sRunning(k3s)

/** True if the server's own report shows that it votes. On SQLite, the single server votes whenever k3s is up. */
const reportsOwnVote = (observation: MembershipObservation, host: HostView): boolean => {
  const { k3s, etcd } = host.own
  const datastore = k3s?.datastore ?? (observation.resolved.etcd === undefined ? 'sqlite' : 'etcd')
  const isVoting = datastore === 'sqlite' ? k3s?.state === 'active' : isVotingMember(etcd)
  const isFresh = host.online.value && hasFreshReport(host, observation.now)
  return isFresh && isVoting && isRunning(host) && isInCurrentIncarnation(observation, host)
}

/**
 * True if another member lists a new server as a voter. The new server's own etcd may take a dozen seconds
 * longer to respond.
 */
const isListedAsVoter = ({ online, own: { k3s, etcd }, external }: HostView): boolean =>
  online.value &&
  k3s?.state === 'starting' &&
  !k3s.wasActive &&
  etcd === 'none' &&
  external.listed === 'voter'

/** True for a joining server that will never finish: it has been offline too long, or no longer has k3s. */
const isStuckLearner = (observation: MembershipObservation, host: HostView): boolean =>
  host.online.value ? host.own.k3s === null : isOfflinePastGrace(observation, host)

/**
 * True if k3s may be starting on the server for the first time: a k3s.start step is in flight, or it isn't
 * known yet whether etcd lists the server. Outside that start, a server that etcd doesn't list isn't a
 * member.
 */
const isBeingStarted = ({ open }: MembershipObservation, id: HostId, host: HostView): boolean =>
  host.external.listed === undefined ||
  (host.online.value && open.some((order) => order.host === id && order.kind === 'k3s.start'))

/**
 * Returns the membership of a server whose k3s has never been up since the cluster was created or last
 * restored.
 */
const newServerMembership = (observation: MembershipObservation, id: HostId, host: HostView): Membership => {
  const { own, external } = host
  if (external.listed === 'learner' && own.etcd !== 'unhealthy')
    return isStuckLearner(observation, host) ? 'lost' : 'joining'
  const isMember = own.etcd === 'unhealthy' || external.listed === 'voter'
  if (isMember && own.k3s !== null) return isRunning(host) ? 'silent' : 'joining'
  return isRunning(host) && isBeingStarted(observation, id, host) ? 'joining' : 'none'
}

/**
 * Returns the membership of a server whose k3s has been up. Its own report decides whether it is a learner.
 * If it reports no etcd status, the other members' reports decide.
 */
const existingServerMembership = (host: HostView): Membership => {
  const { own, external } = host
  if (!isRunning(host)) return 'stopped'
  return own.etcd === 'learner' || (own.etcd === 'none' && external.listed === 'learner')
    ? 'joining'
    : 'silent'
}

/** True for a leaving server that etcd has removed. Its k3s may still run, but its vote isn't awaited. */
const isRemovedFromEtcd = (
  { resolved: { leaving = [] } }: MembershipObservation,
  id: HostId,
  { external }: HostView,
): boolean => external.listed === 'none' && leaving.includes(id)

const nonVoterMembership = (observation: MembershipObservation, id: HostId, host: HostView): Membership => {
  // A wiped server counts towards quorum until its old member is removed. Then it joins like a new one.
  if (hasLostData(observation, host) && !isRunning(host))
    return host.external.listed === 'none' ? 'none' : 'stopped'
  const { k3s } = host.own
  if (k3s !== null && k3s.incarnation !== observation.resolved.incarnation) return 'none'
  return k3s?.wasActive === true ? existingServerMembership(host) : newServerMembership(observation, id, host)
}

/** Determines a server's membership from its own report and those of the other members. */
export const membershipOf = (observation: MembershipObservation, id: HostId): Membership => {
  const host = observation.view.hosts[id]
  if (host === undefined || isRemovedFromEtcd(observation, id, host)) return 'none'
  // The host that a cluster is restored onto may still run its k3s agent.
  if (host.own.k3s?.role === 'agent') return 'none'
  if (isListedAsVoter(host)) return 'voter'
  if (reportsOwnVote(observation, host)) return isVoteReportLate(observation, host) ? 'late' : 'voter'
  return nonVoterMembership(observation, id, host)
}
