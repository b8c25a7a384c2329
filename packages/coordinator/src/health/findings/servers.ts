import {
  compareNames,
  createMessage,
  desiredServerCount,
  type EtcdResponse,
  type Finding,
  type Message,
} from '@drover/protocol'
import { isOnlyKernelAnswering, occupantOf } from '../../core/health/outage.ts'
import { finding } from '../../core/planner/finding.ts'
import { warning } from './levels.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { runsOnEtcd } from '../../fleet/state/quorum.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { hostByName, isHostOnline, serverHostsOf } from '../../fleet/state/queries.ts'
import { policyFailure } from '../../fleet/state/tasks.ts'
import { deadStraysOf, isQuorumMoving, type Quorum } from '../../core/quorum/judge-quorum.ts'
import { nodeNameOfMember } from '../../fleet/state/etcd-member-list.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { newNodeAddressesOf } from '../../fleet/state/new-addresses.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'
import { outageReadingsOf } from '../host-loss/outage-readings.ts'
import { policyHold } from '../../fleet/state/holds.ts'

type Voting = { readonly quorum: Quorum; readonly etcd: EtcdResponse | null }

/**
 * Names the servers whose etcd member is down, if they are known. A server whose k3s is stopped gets a
 * separate message, because the fix is simpler.
 */
const missingServerMessages = (
  state: FleetState,
  { standings }: Quorum,
  counts: Message['args'],
): readonly Message[] => {
  const missing = [...standings].filter(([, standing]) => standing !== 'voting')
  const messages = missing.map(([id]) => {
    const isStopped =
      state.live.get(id)?.online === true && state.hosts.get(id)?.facts?.value.facts.k3s?.state === 'stopped'
    return createMessage(isStopped ? 'finding.server-stopped' : 'finding.server-down', {
      ...counts,
      host: hostNameOf(state, id),
    })
  })
  return messages.length > 0 ? messages : [createMessage('finding.fewer-servers', counts)]
}

/** Reports a cluster with fewer healthy etcd voters than its spec requires, unless a plan is being executed. */
export const findMissingServers = (
  state: FleetState,
  { name, spec }: ClusterRow,
  { quorum, etcd }: Voting,
): Finding[] => {
  const want = desiredServerCount(spec)
  const { voting: have, needed } = quorum
  if (quorum.state !== 'held' || have >= want || !mayGoAhead(state, name, 'needs-rest')) return []
  // Old Drover agents don't report which peers they reach, so a silent server may be running.
  if (etcd === null || etcd.members.every(({ apart }) => apart === null)) return []
  const messages = missingServerMessages(state, quorum, {
    cluster: name,
    have,
    want,
    tolerates: have - needed,
  })
  // A server whose address answers has a condition with its own advice.
  const outage = outageReadingsOf(state).get(name)?.outage
  return messages
    .filter(({ args }) => !isOnlyKernelAnswering(outage, String(args['host'])))
    .filter(({ args }) => occupantOf(outage, String(args['host'])) === undefined)
    .map((message) => finding('asks', message))
}

/**
 * Reports the voters that are none of the cluster's servers. A working one is reported only while all servers
 * vote, because it may yet get a server's place. A working server that a user has joined by hand is left
 * alone.
 */
export const findStrayMembers = (
  state: FleetState,
  { name: cluster }: ClusterRow,
  { quorum, etcd }: Voting,
): readonly Finding[] => {
  if (etcd === null) return []
  const areAllVoting = [...quorum.standings.values()].every((standing) => standing === 'voting')
  return etcd.members
    .filter(
      ({ host, member }) => host === null && member === 'voter' && mayGoAhead(state, cluster, 'needs-rest'),
    )
    .map(({ name, healthy }) => ({ node: nodeNameOfMember(name), healthy }))
    .filter(({ node }) => areAllVoting || deadStraysOf(quorum).includes(node))
    .filter(({ node, healthy }) => healthy !== true || hostByName(state, node) !== null)
    .map(({ node }) => warning('finding.stray-member', { cluster, node }))
}

/** Reports each offline server that automatic repair failed to replace, so that the operator can do it. */
export const findBlockedRepairs = (state: FleetState, cluster: ClusterRow): readonly Finding[] => {
  const why = policyFailure(state, 'repair', cluster.name) ?? policyHold(state, 'repair', cluster.name)
  if (why === undefined) return []
  const { roles } = cluster.resolved
  return serverHostsOf(state, roles)
    .filter(({ id }) => state.live.get(id)?.online !== true)
    .map(({ id, name }) => warning('finding.repair-blocked', { host: name, why }, [id]))
}

/**
 * Reports a cluster with too few servers left for a quorum, unless a plan is being executed. If none is left,
 * each has a condition that says why.
 */
export const findLostQuorum = (
  state: FleetState,
  { name }: ClusterRow,
  quorum: Quorum,
): readonly Finding[] => {
  const { left, needed, voters } = quorum
  if (quorum.state !== 'lost' || left === 0 || left >= needed || !mayGoAhead(state, name, 'needs-rest'))
    return []
  const missing = voters.flatMap(({ host, standing }) =>
    standing === 'voting' || standing === 'waiting' ? [] : (host ?? []),
  )
  const names = missing.map((id) => hostNameOf(state, id)).toSorted(compareNames)
  if (!quorum.areVotersKnown)
    return [warning('finding.voters-unknown', { cluster: name, hosts: names.join(', ') }, missing)]
  const args = {
    cluster: name,
    left,
    servers: voters.length,
    quorum: needed,
    hosts: names.join(', '),
    without: names.join(' '),
  }
  return [warning('finding.no-quorum', args, missing)]
}

/** Reports an etcd cluster in which too few servers still have their address for a quorum. */
export const findMovedCluster = (
  state: FleetState,
  cluster: ClusterRow,
  quorum: Quorum,
): readonly Finding[] => {
  const { name, resolved } = cluster
  if (!runsOnEtcd(state, cluster) || quorum.state !== 'lost' || !isQuorumMoving(quorum)) return []
  if (!mayGoAhead(state, name, 'moved-cluster-finding')) return []
  const online = serverHostsOf(state, resolved.roles)
    .filter((host) => isHostOnline(state, host))
    .toSorted((a, b) => compareNames(a.name, b.name))
    .map((host) => ({
      host,
      before: resolved.node[host.id]?.ip,
      after: newNodeAddressesOf(resolved, host)[0],
    }))
  const moved = online.filter(({ after }) => after !== undefined)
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
