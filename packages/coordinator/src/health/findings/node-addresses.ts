import {
  createMessage,
  type Finding,
  formatMessage,
  type HostId,
  type Message,
  remedyFor,
  type Time,
} from '@drover/protocol'
import { formatNameList } from '@drover/protocol/summary'
import { finding } from '../../core/planner/finding.ts'
import { formatAddresses } from '../../core/planner/addresses/choose-address.ts'
import { isChangingHosts } from '../../core/run/activity.ts'
import { clusterActivityOf } from '../../fleet/state/activity.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { isHostOnline, memberHostsOf, serverHostsOf } from '../../fleet/state/queries.ts'
import { quorumOfCluster, runsOnEtcd } from '../../fleet/state/quorum.ts'
import { policyFailure } from '../../fleet/state/tasks.ts'
import { isUnreachable } from '../../hosts/sessions/reconnecting.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { createAdviser } from '../advice.ts'
import { tryApply } from '../try-apply.ts'
import { policyHold } from '../../fleet/state/holds.ts'
import { oldAddressesOf } from '../../fleet/state/new-addresses.ts'

type LostAddress = { readonly row: HostRow; readonly args: Message['args']; readonly why?: string }

/** An approval stores the new address, so no policy moves the host once a person has cancelled that run. */
const cancelledMovesOf = (state: FleetState, cluster: ClusterRow) => {
  const run = [state.runs.get(cluster.name), state.specRuns.get(cluster.name)].find(
    (one) => one?.state.kind === 'cancelled',
  )
  const addresses = run && oldAddressesOf(state, cluster)
  return ({ id }: HostRow) => {
    const ip = addresses?.get(id)
    return run && ip ? { ip, why: `run ${run.id} was cancelled before it had moved the host` } : undefined
  }
}

const lostAddressesOf = (state: FleetState, stored: ClusterRow): readonly LostAddress[] => {
  const { name: cluster, resolved } = stored
  const cancelledMoveOf = cancelledMovesOf(state, stored)
  return memberHostsOf(state, resolved.roles).flatMap((row) => {
    const expected = resolved.node[row.id]
    const nics = row.inventory.sections.network?.nics
    if (expected === undefined || nics === undefined) return []
    const addresses = nics.flatMap((nic) => nic.addresses)
    const { iface, secondIp } = expected
    const lost = (ip: string): LostAddress => {
      const has = formatAddresses({ addresses, defaultInterface: null })
      return { row, args: { cluster, host: row.name, ip, iface, has } }
    }
    const lacks = (ip: string): boolean => addresses.every((one) => one.ip !== ip)
    if (!addresses.some((one) => one.ip === expected.ip && one.iface === iface)) return lost(expected.ip)
    if (secondIp !== undefined && lacks(secondIp)) return lost(secondIp)
    const move = cancelledMoveOf(row)
    return move !== undefined && lacks(move.ip) ? { ...lost(move.ip), why: move.why } : []
  })
}

/** Returns for each host why `drover apply` wouldn't move it. */
const findObstacles = (state: FleetState, cluster: ClusterRow, now: Time) => {
  const before = cluster.resolved
  const { resolved, findings } = tryApply(state, cluster, { at: now, hosts: 'all' })
  const errors = findings.filter(({ level }) => level === 'fatal')
  const whyStaying = (id: HostId) =>
    resolved.node[id]?.ip === before.node[id]?.ip
      ? findings.find(({ on, said }) => on.includes(id) && NO_ADDRESS_CODES.includes(said.code))
      : undefined
  const absent = memberHostsOf(state, before.roles).find(
    (host) =>
      !isHostOnline(state, host) &&
      resolved.roles[host.id] === undefined &&
      before.lost?.[host.id] === undefined,
  )
  return (id: HostId): Message | undefined => {
    const obstacle = (errors.find(({ on }) => on.includes(id)) ?? whyStaying(id) ?? errors[0])?.said
    return absent !== undefined && MISSING_HOST_CODES.has(obstacle?.code)
      ? createMessage('finding.joining-host-away', { host: absent.name })
      : obstacle
  }
}

/** Their own advice is about choosing hosts, and doesn't say how to go on without one that was chosen. */
const MISSING_HOST_CODES: ReadonlySet<string | undefined> = new Set([
  'finding.no-server',
  'finding.no-inventory',
])

const NO_ADDRESS_CODES: readonly string[] = [
  'finding.no-address',
  'finding.second-address',
  'finding.address-absent',
  'finding.only-ipv4',
  'finding.only-ipv6',
]

/** Returns why `network.followAddresses` doesn't move these hosts, if that is known. */
const whyNotFollowed = (state: FleetState, cluster: ClusterRow, now: Time) => {
  const { name, spec } = cluster
  if (spec.network.followAddresses !== true) return undefined
  return runsOnEtcd(state, cluster) && quorumOfCluster(state, cluster, now).state !== 'held'
    ? "too few servers are connected at their old addresses for etcd's quorum"
    : (policyFailure(state, 'follow-addresses', name) ?? policyHold(state, 'follow-addresses', name))
}

/** The remedy for missing servers is a restore, which isn't offered while they may only be reconnecting. */
const findReconnectingServers = (
  state: FleetState,
  { name, resolved: { roles } }: ClusterRow,
  now: Time,
): Message | undefined => {
  const names = serverHostsOf(state, roles)
    .filter((host) => !isHostOnline(state, host) && !isUnreachable(state, host.id, now))
    .map((host) => host.name)
  return names.length === 0
    ? undefined
    : createMessage('finding.servers-reconnecting', { cluster: name, hosts: formatNameList(names) })
}

/** Reports each host that no longer has its node address on the interface that k3s is configured to use. */
export const findMissingNodeAddresses = (
  state: FleetState,
  cluster: ClusterRow,
  now: Time,
): readonly Finding[] => {
  const lost = lostAddressesOf(state, cluster)
  if (lost.length === 0) return []
  // What would stop a plan in the middle of a run is gone when the run ends. Hosts that are off may return at any address.
  const isChanging = isChangingHosts(clusterActivityOf(state, cluster.name))
  const online = lost.filter(({ row }) => isHostOnline(state, row))
  const obstacleOf = isChanging || online.length === 0 ? () => undefined : findObstacles(state, cluster, now)
  const { advise } = createAdviser(state, cluster, now)
  const hold = whyNotFollowed(state, cluster, now)
  const messageOf = ({ row, args, why = hold }: LostAddress): Message => {
    const found = obstacleOf(row.id)
    const obstacle =
      found?.code === 'finding.move-minority' || found?.code === 'finding.move-unknown'
        ? (findReconnectingServers(state, cluster, now) ?? found)
        : found
    if (obstacle !== undefined)
      return createMessage('finding.move-refused', {
        ...args,
        why: formatMessage(obstacle),
        fix: remedyFor(advise(obstacle)) ?? '',
      })
    return why === undefined
      ? createMessage('finding.address-gone', args)
      : createMessage('finding.move-waits', { ...args, why })
  }
  return lost.map((one) => finding('asks', messageOf(one), [one.row.id]))
}
