import type { ClusterOverview, ClusterResponse, HostId, Message } from '@drover/protocol'
import { describeStep } from '../../clusters/plans/plan-view.ts'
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
  const { etcd, members } = observed.view
  const rebooting = memberHostsOf(observed.state, observed.row.resolved.roles).filter(({ id }) =>
    isAbsenceExpected(observed.state, id, observed.now),
  )
  const isExcusedByRun = (name: string | null): boolean =>
    (hasActiveRun(observed) && members.some(({ host, online }) => host === name && online)) ||
    rebooting.some((host) => host.name === name)
  if (etcd === null || etcd.voters === 0) {
    const { state, row } = observed
    const installed = memberHostsOf(state, row.resolved.roles).filter(({ facts }) => facts?.value.facts.k3s)
    const servers = members.filter(
      ({ role, host }) => role === 'server' && installed.some(({ name }) => name === host),
    )
    const up = servers.filter(
      ({ host, online, k3s }) => !online || k3s === 'active' || isExcusedByRun(host),
    ).length
    const of = etcd === null ? Math.min(1, servers.length) : servers.length
    return { of, up: Math.min(of, up), needed: Math.min(of, Math.floor(of / 2) + 1) }
  }
  const up = etcd.members.filter(
    ({ member, healthy, host }) => member === 'voter' && (healthy === true || isExcusedByRun(host)),
  )
  return { of: etcd.voters, up: Math.max(etcd.healthy, up.length), needed: etcd.quorum }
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
  return new Map(
    view.members.flatMap((member) => {
      const id = ids.get(member.host)
      if (id === undefined) return []
      const { reached, ...etcd } = inEtcd(member)
      const occupant = occupantOf(view.outage, member.host)
      const others = {
        node: hasFreshServerReport ? nodeOf(member) : null,
        reached,
        ...(isOnlyKernelAnswering(view.outage, member.host) ? { answers: true as const } : {}),
        ...(occupant && { occupant }),
      }
      return [
        [
          id,
          {
            cluster: row.name,
            role: member.role,
            ip: member.ip,
            ...etcd,
            others,
            does: steps.get(id) ?? null,
            ...(isAbsenceExpected(state, id, now) ? { rebooting: true } : {}),
            ...poweredOffViewOf(state, id, now),
            ...(member.node === 'cordoned' ? { cordoned: true } : {}),
          },
        ],
      ]
    }),
  )
}
