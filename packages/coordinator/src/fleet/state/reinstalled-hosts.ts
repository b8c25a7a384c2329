import type { HostRow } from '../../store/hosts.ts'
import type { FleetState } from './fleet-state.ts'
import { clusterOfHost, isHostOnline } from './queries.ts'

const hasAddress = ({ inventory }: HostRow, ip: string | undefined): boolean =>
  inventory.sections.network?.nics.some(({ addresses }) => addresses.some((one) => one.ip === ip)) === true

const hasSameHardware = ({ machine: a }: HostRow, { machine: b }: HostRow): boolean =>
  a.macs !== null && a.macs === b.macs && a.productUuid === b.productUuid

/**
 * Returns the free host that an unreachable member has become by a reinstall, if any. Neither the hostname
 * nor the address proves that alone, because machines share default hostnames, and leases are given out
 * again.
 */
export const findReinstalled = (state: FleetState, member: HostRow): HostRow | undefined => {
  const ip = clusterOfHost(state, member.id)?.resolved.node[member.id]?.ip
  if (ip === undefined || isHostOnline(state, member)) return undefined
  return [...state.hosts.values()].findLast(
    (host) =>
      host.hostname === member.hostname &&
      host.enrolledAt > member.enrolledAt &&
      isHostOnline(state, host) &&
      clusterOfHost(state, host.id) === null &&
      (hasAddress(host, ip) || hasSameHardware(host, member)),
  )
}
