import { type Finding, createMessage } from '@drover/protocol'
import type { ClusterRow } from '../../store/clusters.ts'
import { type FleetState, memberHostsOf } from '../../fleet/state/fleet-state.ts'
import { finding } from '../../core/planner/finding.ts'
import { formatAddresses } from '../../core/planner/resolve/network/choose-address.ts'

/** Returns the problems from the last network check as warnings, because none of them blocks Drover. */
export const findBlockedNetworkPaths = (
  { networkChecks }: FleetState,
  { name, createdAt }: ClusterRow,
): readonly Finding[] => {
  const { at = 0, findings = [] } = networkChecks.get(name) ?? {}
  return at < createdAt
    ? []
    : findings.filter(({ level }) => level !== 'note').map((found) => ({ ...found, level: 'asks' }))
}

/** Reports each host that no longer has its node address on the interface that k3s is configured to use. */
export const findMissingNodeAddresses = (state: FleetState, { resolved }: ClusterRow): readonly Finding[] =>
  memberHostsOf(state, resolved.roles).flatMap(({ id, name: host, inventory }) => {
    const [expected, nics] = [resolved.node[id], inventory.sections.network?.nics]
    if (expected === undefined || nics === undefined) return []
    const addresses = nics.flatMap((nic) => nic.addresses)
    const { iface, secondIp } = expected
    const hasFirst = addresses.some((one) => one.ip === expected.ip && one.iface === iface)
    const ip = hasFirst ? secondIp : expected.ip
    if (ip === undefined || (hasFirst && addresses.some((one) => one.ip === ip))) return []
    const actual = formatAddresses({ addresses, defaultInterface: null })
    return [finding('asks', createMessage('finding.address-gone', { host, ip, iface, has: actual }), [id])]
  })
