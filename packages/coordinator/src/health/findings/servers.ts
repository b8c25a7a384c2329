import {
  compareNames,
  createMessage,
  desiredServerCount,
  type EtcdResponse,
  type Finding,
  isK3sRunning,
  type Message,
  quorumOf,
} from '@drover/protocol'
import { isOnlyKernelAnswering, occupantOf } from '../../core/health/outage.ts'
import { finding } from '../../core/planner/finding.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { isHostOnline, memberHostsOf } from '../../fleet/state/queries.ts'
import { policyFailure } from '../../fleet/state/tasks.ts'
import type { HostRow } from '../../store/hosts.ts'
import { etcdReportsOf, isCurrentVoter } from '../../fleet/state/etcd-reports.ts'
import { hasNewNodeAddress, newNodeAddressesOf } from '../../fleet/state/new-addresses.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'
import { outageReadingsOf } from '../host-loss/outage-readings.ts'

/**
 * Names the servers whose etcd member is down, if they are known. A server whose k3s is stopped gets a
 * separate message, because the fix is simpler.
 */
const missingServerMessages = (
  { hosts, live }: FleetState,
  { members }: EtcdResponse,
  counts: Message['args'],
): readonly Message[] => {
  const names = members.flatMap(({ host, healthy }) => (healthy === true ? [] : (host ?? [])))
  const messages = [...hosts.values()]
    .filter(({ name }) => names.includes(name))
    .map(({ id, name: host, facts }) => {
      const isStopped = live.get(id)?.online === true && facts?.value.facts.k3s?.state === 'stopped'
      return createMessage(isStopped ? 'finding.server-stopped' : 'finding.server-down', { ...counts, host })
    })
  return messages.length > 0 ? messages : [createMessage('finding.fewer-servers', counts)]
}

/**
 * Reports a cluster with fewer healthy etcd voters than its spec requires, unless a plan is being executed.
 * At least one etcd member must have reported which peers it reaches, because a server that the coordinator
 * can't reach may still be running.
 */
export const findMissingServers = (
  state: FleetState,
  { name, spec }: ClusterRow,
  etcd: EtcdResponse | null,
): Finding[] => {
  const want = desiredServerCount(spec)
  if (etcd === null || etcd.healthy === 0 || etcd.healthy >= want) return []
  if (!mayGoAhead(state, name, 'findings') || etcd.members.every(({ apart }) => apart === null)) return []
  const messages = missingServerMessages(state, etcd, {
    cluster: name,
    have: etcd.healthy,
    want,
    tolerates: etcd.tolerates,
  })
  // A server whose address answers has a condition with its own advice.
  const outage = outageReadingsOf(state).get(name)?.outage
  return messages
    .filter(({ args }) => !isOnlyKernelAnswering(outage, String(args['host'])))
    .filter(({ args }) => occupantOf(outage, String(args['host'])) === undefined)
    .map((message) => finding('asks', message))
}

/** Reports each offline server that automatic repair failed to replace, so that the operator can do it. */
export const findBlockedRepairs = (state: FleetState, cluster: ClusterRow): readonly Finding[] => {
  const why = policyFailure(state, 'repair', cluster.name)
  if (why === undefined) return []
  const { roles } = cluster.resolved
  return memberHostsOf(state, roles)
    .filter(({ id }) => roles[id] === 'server' && state.live.get(id)?.online !== true)
    .map(({ id, name }) =>
      finding('asks', createMessage('finding.repair-blocked', { host: name, why }), [id]),
    )
}

const runsK3s = ({ facts }: HostRow): boolean => isK3sRunning(facts?.value.facts.k3s)

/**
 * Reports a cluster with too few running servers for an etcd quorum. It counts the servers that run k3s at
 * their node address instead of asking etcd, because k3s exits without a quorum. Reports nothing while a plan
 * is being executed. It also reports nothing if an online server has a healthy etcd voter, because the
 * unreachable servers may then still be running.
 */
export const findLostQuorum = (state: FleetState, cluster: ClusterRow, now: number): readonly Finding[] => {
  const {
    name,
    resolved: { roles },
  } = cluster
  const servers = memberHostsOf(state, roles).filter(
    ({ id, facts }) => roles[id] === 'server' && facts?.value.facts.k3s?.wasActive === true,
  )
  const missing = servers.filter(
    (host) => !isHostOnline(state, host) || !runsK3s(host) || hasNewNodeAddress(cluster.resolved, host),
  )
  const left = servers.length - missing.length
  const quorum = quorumOf(servers.length)
  if (left === 0 || left >= quorum || etcdReportsOf(state, cluster, now).some(isCurrentVoter)) return []
  if (!mayGoAhead(state, name, 'findings')) return []
  const message = createMessage('finding.no-quorum', {
    cluster: name,
    left,
    servers: servers.length,
    quorum,
    hosts: missing.map((host) => host.name).join(', '),
  })
  const ids = missing.map(({ id }) => id)
  return [finding('asks', message, ids)]
}

/** Reports an etcd cluster in which too few servers still have their address for a quorum. */
export const findMovedCluster = (state: FleetState, cluster: ClusterRow, now: number): readonly Finding[] => {
  const { name, resolved } = cluster
  if (resolved.etcd === undefined || !mayGoAhead(state, name, 'moved-cluster-finding')) return []
  const servers = memberHostsOf(state, resolved.roles).filter(({ id }) => resolved.roles[id] === 'server')
  const online = servers
    .filter((host) => isHostOnline(state, host))
    .toSorted((a, b) => compareNames(a.name, b.name))
    .map((host) => ({
      host,
      before: resolved.node[host.id]?.ip,
      after: newNodeAddressesOf(resolved, host)[0],
    }))
  const moved = online.filter(({ after }) => after !== undefined)
  if (servers.length > 1 && etcdReportsOf(state, cluster, now).some(isCurrentVoter)) return []
  const quorum = quorumOf(servers.length)
  // A disconnected server may be running, unless a majority is online and has no leader.
  const running = online.length < quorum ? servers : online
  if (moved.length === 0 || running.length - moved.length >= quorum) return []
  const message = createMessage('finding.cluster-moved', {
    cluster: name,
    moves: moved.map(({ host, after }) => `${host.name} has ${String(after)}`).join(', '),
    addresses: online.map(({ before, after }) => after ?? before).join(' '),
  })
  return [
    finding(
      'asks',
      message,
      moved.map(({ host }) => host.id),
    ),
  ]
}
