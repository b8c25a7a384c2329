import { DEFAULT_REPORTED_FACTS, nodeNameFromConfig } from '@drover/protocol'
import type { HostRow } from '../../store/hosts.ts'
import { unmapIpv4 } from '../../system/unmap-ipv4.ts'
import type { FleetState } from './fleet-state.ts'
import { nodeNameOfHost } from './host-name.ts'
import { nodeIn, observedClusterOf } from './observed-cluster.ts'
import { clusterOfHost, isHostOnline } from './queries.ts'
import { formerMembersOf, replacedInOf } from './replaced-hosts.ts'

/** Returns a member's node address while it is disconnected. */
const vacantAddressOf = (state: FleetState, member: HostRow): string | undefined =>
  isHostOnline(state, member) ? undefined : clusterOfHost(state, member.id)?.resolved.node[member.id]?.ip

/** Sites behind NAT share private addresses, so the host must also connect from where the member did. */
const hasAddressOf = (host: HostRow, member: HostRow, ip: string): boolean =>
  (host.address === member.address || unmapIpv4(host.address ?? '') === ip) &&
  host.inventory.sections.network?.nics.some(({ addresses }) => addresses.some((one) => one.ip === ip)) ===
    true

const hasSameHardware = ({ machine: a }: HostRow, { machine: b }: HostRow): boolean =>
  a.macs !== null && a.macs === b.macs && a.productUuid === b.productUuid

/** Returns the ID of the member that the host's join token has named with `--replace`. */
const replacedIdOf = ({ findings }: HostRow): string | undefined =>
  findings.find(({ code }) => code === 'host.replaces')?.args['id']?.toString()

/** True for a host that can take a member's place. */
export const isFreeHost = (state: FleetState, host: HostRow): boolean =>
  host.state === 'active' && isHostOnline(state, host) && clusterOfHost(state, host.id) === null

/** True for a host whose k3s has run as a member's Node. A restored database may lack that replacement. */
export const hasJoinedAs = (state: FleetState, host: HostRow, member: HostRow): boolean => {
  const cluster = clusterOfHost(state, member.id)
  const { claim, k3s, config } = host.facts?.value.facts ?? DEFAULT_REPORTED_FACTS
  if (cluster === null || claim?.cluster !== cluster.name || k3s?.wasActive !== true) return false
  return (
    k3s.role === cluster.resolved.roles[member.id] &&
    nodeNameFromConfig(config?.text ?? '') === nodeNameOfHost(cluster.resolved, member) &&
    replacedInOf(state, host) === undefined
  )
}

/** The servers report it, so it doesn't rest on a host's own word. */
const addressOfNode = (state: FleetState, member: HostRow): string | null | undefined => {
  const cluster = clusterOfHost(state, member.id)
  if (cluster === null) return undefined
  return nodeIn(observedClusterOf(state, cluster).nodes, nodeNameOfHost(cluster.resolved, member))?.ip
}

/**
 * Returns the free host that an unreachable member has become by a reinstall, if any: the one whose join
 * token says so, one that is its Node now, or else one that looks like it. Neither the hostname nor the
 * address proves that alone, because machines share default hostnames, and leases are given out again.
 */
export const findReinstalled = (state: FleetState, member: HostRow): HostRow | undefined => {
  const ip = vacantAddressOf(state, member)
  if (ip === undefined) return undefined
  // A member that was connected after a host's enrolment is another machine.
  const newer = [...state.hosts.values()].filter(
    (host) => host.enrolledAt >= (member.lastSeen ?? member.enrolledAt) && isFreeHost(state, host),
  )
  const looksAlike = (host: HostRow): boolean =>
    replacedIdOf(host) === undefined &&
    host.hostname === member.hostname &&
    (hasAddressOf(host, member, ip) || hasSameHardware(host, member))
  const isItsNode = (host: HostRow): boolean =>
    hasJoinedAs(state, host, member) && hasAddressOf(host, member, addressOfNode(state, member) ?? ip)
  return (
    newer.findLast((host) => replacedIdOf(host) === member.id) ??
    newer.findLast(isItsNode) ??
    newer.findLast(looksAlike)
  )
}

/** Returns the reinstalled host that already runs in an unreachable member's place, if any. */
export const findJoinedSuccessor = (state: FleetState, member: HostRow): HostRow | undefined => {
  const cluster = clusterOfHost(state, member.id)
  const joined = cluster
    ? formerMembersOf(state, cluster).filter((one) => hasJoinedAs(state, one, member))
    : []
  return joined.find((host) => host === findReinstalled(state, member))
}

/** Returns the connected host that has an unreachable member's node address, if any. */
export const findAddressHolder = (state: FleetState, member: HostRow): HostRow | undefined => {
  const ip = vacantAddressOf(state, member)
  return ip === undefined
    ? undefined
    : [...state.hosts.values()].find((host) => hasAddressOf(host, member, ip) && isHostOnline(state, host))
}
