import { quorumOfCluster } from '../../fleet/state/quorum.ts'
import type { ClusterOverview, ClusterResponse, HostId, Message } from '@drover/protocol'
import { isOnlyKernelAnswering, occupantOf } from '../../core/health/outage.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { isClusterOrder, stepParamsOf } from '../../fleet/state/orders.ts'
import { etcdReportsOf, isCurrentVoter } from '../../fleet/state/etcd-reports.ts'
import { isAbsenceExpected } from '../../hosts/sessions/expected-absence.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { memberHostsOf } from '../../fleet/state/queries.ts'
import type { HostMembership } from './host-entry.ts'
import { clusterActivityOf } from '../../fleet/state/activity.ts'
import { isChangingHosts } from '../../core/run/activity.ts'
import { poweredOffViewOf } from '../../fleet/state/host-power.ts'
import { describeStep } from '../../core/planner/step-of.ts'

type Member = ClusterResponse['members'][number]

/** A cluster's stored row and its API view at a point in time. */
export type ObservedCluster = {
  readonly state: FleetState
  readonly row: ClusterRow
  readonly view: ClusterResponse
  readonly now: number
}

/** While true, expected disruptions such as k3s restarts aren't shown as problems. */
const hasActiveRun = ({ state, row }: ObservedCluster): boolean =>
  isChangingHosts(clusterActivityOf(state, row.name))

/** Returns the step that each host of a cluster is currently running. */
const runningStepsByHost = ({ orders }: FleetState, cluster: string): ReadonlyMap<HostId, Message> =>
  new Map(
    orders
      .where('cluster', cluster)
      .filter(isClusterOrder)
      .filter(({ endedAt, state }) => endedAt === null && state.kind !== 'abandoned')
      .map((order) => [order.host, describeStep(order.kind, stepParamsOf(order))]),
  )

/**
 * Counts the servers that vote in the quorum, how many are up, and how many are needed. An unreachable SQLite
 * server counts as up, because no other server can tell whether it is down.
 */
export const votingStatusOf = (observed: ObservedCluster): ClusterOverview['votes'] => {
  const { state, row, view, now } = observed
  const { voters, voting, needed, state: verdict, areVotersKnown } = quorumOfCluster(state, row, now)
  const isExcused = (host: HostId): boolean =>
    state.live.get(host)?.online === true
      ? hasActiveRun(observed) || isAbsenceExpected(state, host, now)
      : view.etcd === null || isAbsenceExpected(state, host, now)
  const up = voters.filter(({ host, standing }) => standing === 'voting' || (host && isExcused(host)))
  return {
    of: voters.length,
    up: Math.max(voting, up.length),
    needed: Math.min(voters.length, needed),
    ...((verdict === 'unknown' || (verdict === 'lost' && !areVotersKnown)) && { unknown: true }),
  }
}

const NODES = {
  ready: 'ready',
  cordoned: 'ready',
  notReady: 'notReady',
  absent: null,
  unknown: null,
} as const

/** A cordon hides whether the Node is Ready. */
const nodeOf = ({ node, online }: Member): HostMembership['others']['node'] =>
  node === 'cordoned' && !online ? null : NODES[node]

/** Returns each member host's role, etcd status and current step, as its cluster sees them. */
export const hostMembershipsOf = (observed: ObservedCluster): ReadonlyMap<HostId, HostMembership> => {
  const { state, row, view, now } = observed
  const steps = runningStepsByHost(state, row.name)
  const ids = new Map(memberHostsOf(state, row.resolved.roles).map(({ name, id }) => [name, id]))
  const hasFreshServerReport = view.members.some(
    ({ role, online, stale }) => role === 'server' && online && !stale,
  )
  const hasPeerReports = etcdReportsOf(state, row, now).some(
    (report) => isCurrentVoter(report) && report.peers !== null,
  )
  const inEtcd = ({ host, online }: Member) => {
    const own = view.etcd?.members.find((member) => member.host === host)
    if (own === undefined) return { member: null, leads: false, reached: null }
    const reached = (online && hasActiveRun(observed)) || (own.healthy ?? (hasPeerReports ? false : null))
    return { member: own.member, leads: own.leader, reached }
  }
  const membershipOf = (id: HostId, member: Member): HostMembership => {
    const { reached, ...etcd } = inEtcd(member)
    const occupant = occupantOf(view.outage, member.host)
    return {
      cluster: row.name,
      role: member.role,
      ip: member.ip,
      ...etcd,
      others: {
        node: hasFreshServerReport ? nodeOf(member) : null,
        reached,
        ...(isOnlyKernelAnswering(view.outage, member.host) ? { answers: true } : {}),
        ...(occupant && { occupant }),
      },
      does: steps.get(id) ?? null,
      ...(isAbsenceExpected(state, id, now) ? { rebooting: true } : {}),
      ...poweredOffViewOf(state, id, now),
      ...(member.node === 'cordoned' ? { cordoned: true } : {}),
    }
  }
  return new Map(
    view.members.flatMap((member) => {
      const id = ids.get(member.host)
      return id === undefined ? [] : [[id, membershipOf(id, member)]]
    }),
  )
}
