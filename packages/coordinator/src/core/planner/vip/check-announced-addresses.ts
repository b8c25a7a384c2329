import {
  type Finding,
  type HostId,
  type HostView,
  parseCidr,
  formatIpAddress,
  createMessage,
  type ResolvedConfig,
} from '@drover/protocol'
import {
  type AnnouncedAddresses,
  announcedAddressesOf,
  parseAddressPool,
  poolsOverlap,
} from '@drover/protocol/spec'
import { finding } from '../finding.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'

const checkCloud = (hosts: readonly HostView[], { what, text }: AnnouncedAddresses): readonly Finding[] =>
  hosts.flatMap(({ name: host, measured }) => {
    const cloud = measured?.value.traits?.cloud
    return cloud === undefined
      ? []
      : [
          finding(
            'fatal',
            createMessage(what === 'vip' ? 'finding.vip-cloud' : 'finding.pool-cloud', { text, host, cloud }),
          ),
        ]
  })

const checkDhcpRanges = (
  hosts: readonly HostView[],
  { what, text, pool }: AnnouncedAddresses,
): readonly Finding[] =>
  hosts.flatMap(({ name: host, measured }) =>
    (measured?.value.traits?.dhcpRanges ?? []).flatMap((range) => {
      const dhcpRange = parseAddressPool(range)
      return dhcpRange !== null && poolsOverlap(dhcpRange, pool)
        ? [finding('fatal', createMessage('finding.dhcp-range', { what, text, host, range }))]
        : []
    }),
  )

/**
 * Warns if the addresses lie between two DHCP leases that hosts hold. It is only a warning, because hosts
 * don't know the router's DHCP range, and a lease may be a reservation outside it.
 */
const checkDhcpLeases = (
  hosts: readonly HostView[],
  { what, text, pool }: AnnouncedAddresses,
): readonly Finding[] => {
  const leases = hosts
    .flatMap(({ measured }) => measured?.value.addresses.filter(({ dynamic }) => dynamic) ?? [])
    .flatMap(({ ip, prefix }) => parseCidr(`${ip}/${String(prefix)}`) ?? [])
    .filter(({ family, base, prefix }) => family === 4 && (pool.first ^ base) >> BigInt(32 - prefix) === 0n)
  const below = leases.find(({ address }) => address < pool.first)
  const above = leases.find(({ address }) => address > pool.last)
  if (below === undefined || above === undefined) return []
  return [
    finding(
      'asks',
      createMessage('finding.dhcp-between', {
        what,
        text,
        below: formatIpAddress(4, below.address),
        above: formatIpAddress(4, above.address),
      }),
    ),
  ]
}

/**
 * Checks a new virtual IP or load balancer pool: a cloud network may ignore ARP for it, or DHCP may assign it
 * to others. Existing addresses aren't checked again, because that would block repairs.
 */
export const checkAnnouncedAddresses = (
  { spec, approved, view }: ResolveInput,
  { roles }: ResolvedConfig,
): readonly Finding[] => {
  const before = announcedAddressesOf(approved ?? {}).map(({ text }) => text)
  const hostsOf = (matches: (role: string) => boolean): readonly HostView[] =>
    Object.entries(roles).flatMap(([id, role]) => (matches(role) ? (view.hosts[id as HostId] ?? []) : []))
  // Only the cluster's own hosts are checked. Others may be at other sites, in networks with the same address
  // ranges.
  const [servers, members] = [hostsOf((role) => role === 'server'), hostsOf(() => true)]
  return announcedAddressesOf(spec)
    .filter(({ text }) => !before.includes(text))
    .flatMap((one) =>
      [...checkCloud(servers, one), ...checkDhcpRanges(members, one), ...checkDhcpLeases(members, one)].slice(
        0,
        1,
      ),
    )
}
