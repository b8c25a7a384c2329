import {
  type Finding,
  type HostId,
  type HostView,
  parseCidr,
  renderAddress,
  say,
  type Settled,
} from '@drover/protocol'
import { type Announced, announcedIn, poolOf, poolsMeet } from '../../spec/pool.ts'
import { finding } from '../findings/finding.ts'
import type { SettleInput } from './settle-input.ts'

const inCloud = (hosts: readonly HostView[], { what, text }: Announced): readonly Finding[] =>
  hosts.flatMap(({ name: host, measured }) => {
    const cloud = measured?.value.traits?.cloud
    return cloud === undefined
      ? []
      : [
          finding(
            'fatal',
            say(what === 'vip' ? 'finding.vip-cloud' : 'finding.pool-cloud', { text, host, cloud }),
          ),
        ]
  })

const givenOut = (hosts: readonly HostView[], { what, text, pool }: Announced): readonly Finding[] =>
  hosts.flatMap(({ name: host, measured }) =>
    (measured?.value.traits?.dhcpRanges ?? []).flatMap((range) => {
      const given = poolOf(range)
      return given !== null && poolsMeet(given, pool)
        ? [finding('fatal', say('finding.dhcp-range', { what, text, host, range }))]
        : []
    }),
  )

/**
 * Hosts know only their own leases, not the router's DHCP range, and a lease may be a reservation outside
 * that range.
 */
const amongLeases = (hosts: readonly HostView[], { what, text, pool }: Announced): readonly Finding[] => {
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
      say('finding.dhcp-between', {
        what,
        text,
        below: renderAddress(4, below.address),
        above: renderAddress(4, above.address),
      }),
    ),
  ]
}

/**
 * Checks a new virtual IP or load balancer pool: a cloud network may ignore ARP for it, or DHCP may assign it
 * to others. Existing addresses aren't checked again, because that would block repairs.
 */
export const findAnnounced = (
  { spec, approved, view }: SettleInput,
  { roles }: Settled,
): readonly Finding[] => {
  const before = announcedIn(approved ?? {}).map(({ text }) => text)
  const hostsOf = (isOne: (role: string) => boolean): readonly HostView[] =>
    Object.entries(roles).flatMap(([id, role]) => (isOne(role) ? (view.hosts[id as HostId] ?? []) : []))
  // Only the cluster's own hosts are checked. Others may be at other sites, in networks with the same address
  // ranges.
  const [servers, members] = [hostsOf((role) => role === 'server'), hostsOf(() => true)]
  return announcedIn(spec)
    .filter(({ text }) => !before.includes(text))
    .flatMap((one) =>
      [...inCloud(servers, one), ...givenOut(members, one), ...amongLeases(members, one)].slice(0, 1),
    )
}
