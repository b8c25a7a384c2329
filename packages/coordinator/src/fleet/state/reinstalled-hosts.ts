import type { HostRow } from '../../store/hosts.ts'
import { unmapIpv4 } from '../../system/unmap-ipv4.ts'
import type { FleetState } from './fleet-state.ts'
import { clusterOfHost, isHostOnline } from './queries.ts'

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

/**
 * Returns the free host that an unreachable member has become by a reinstall, if any: the one whose join
 * token says so, or else one that looks like it. Neither the hostname nor the address proves that alone,
 * because machines share default hostnames, and leases are given out again.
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
  return newer.findLast((host) => replacedIdOf(host) === member.id) ?? newer.findLast(looksAlike)
}

/** Returns the connected host that has an unreachable member's node address, if any. */
export const findAddressHolder = (state: FleetState, member: HostRow): HostRow | undefined => {
  const ip = vacantAddressOf(state, member)
  return ip === undefined
    ? undefined
    : [...state.hosts.values()].find((host) => hasAddressOf(host, member, ip) && isHostOnline(state, host))
}
