import {
  cidrContains,
  createMessage,
  desiredServerCount,
  type Finding,
  formatIpAddress,
  type HostId,
  type HostView,
  type Message,
  parseCidr,
  type ResolvedConfig,
} from '@drover/protocol'
import {
  type AnnouncedAddresses,
  announcedAddressesOf,
  parseAddressPool,
  poolsOverlap,
} from '@drover/protocol/spec'
import { serverInterfaces, usesKubeVip } from './kube-vip.ts'
import { finding } from '../finding.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'

type VipHost = { readonly id: HostId; readonly host: HostView; readonly vip: string }

/** The address can't be a virtual IP if a host or its gateway already has it. */
const addressInUseMessage = ({ host, vip }: Omit<VipHost, 'id'>): Message | null => {
  const { addresses = [], defaultEvidence = '' } = host.measured?.value ?? {}
  if (addresses.some(({ ip }) => ip === vip))
    return createMessage('finding.vip-host', { host: host.name, vip })
  return / via (\S+)/.exec(defaultEvidence)?.[1] === vip
    ? createMessage('finding.vip-gateway', { host: host.name, vip })
    : null
}

/** Clients find the virtual IP by ARP, so it must be in the server's own network. */
const outsideNetworkMessage = (
  { host, vip }: VipHost,
  nodeAddress: ResolvedConfig['node'][HostId] | undefined,
): Message | null => {
  const own = host.measured?.value.addresses.find(({ ip }) => ip === nodeAddress?.ip)
  if (own === undefined || !host.online.value) return null
  const network = `${own.ip}/${String(own.prefix)}`
  const args = { host: host.name, vip, network, iface: own.iface }
  if (own.prefix === 32) return createMessage('finding.vip-alone', args)
  const cidr = parseCidr(network)
  return cidr === null || cidrContains(cidr, vip) ? null : createMessage('finding.vip-outside', args)
}

/**
 * Reports the packages that a server lacks for keepalived. A server that already runs keepalived for the
 * virtual IP needs none.
 */
const missingToolsMessage = ({ host, vip }: VipHost): Message | null => {
  const { text, lacks } = host.own.vip
  return text !== null || lacks === null
    ? null
    : createMessage('finding.vip-tools', { host: host.name, vip, packages: lacks })
}

/** kube-vip's lease needs a majority of the servers, and all its pods use the same interface name. */
const checkKubeVip = ({ spec, approved }: ResolveInput, resolved: ResolvedConfig): readonly Finding[] => {
  const vip = spec.vip?.address ?? ''
  const nics = serverInterfaces(resolved)
  // A cluster that has lost one of three servers must be able to go on with two.
  const hasShrunk = approved !== undefined && usesKubeVip(approved) && desiredServerCount(approved) >= 2
  return [
    ...(desiredServerCount(spec) === 2
      ? [finding(hasShrunk ? 'note' : 'fatal', createMessage('finding.vip-two', { vip }))]
      : []),
    ...(desiredServerCount(spec) === 1 ? [finding('note', createMessage('finding.vip-one', { vip }))] : []),
    ...(nics.length > 1
      ? [finding('fatal', createMessage('finding.vip-nics', { vip, nics: nics.join(', ') }))]
      : []),
  ]
}

/**
 * Reports problems with the virtual IP: it is already in use, it is outside a server's network, or a server
 * can't hold it.
 */
export const checkVipUsable = (input: ResolveInput, resolved: ResolvedConfig): readonly Finding[] => {
  const { roles, node, leaving } = resolved
  const isKubeVip = usesKubeVip(input.spec)
  const vip = input.spec.vip?.address
  if (vip === undefined) return []
  const hosts = Object.entries(input.view.hosts) as [HostId, HostView][]
  const taken = hosts.flatMap(([id, host]) => {
    const message = addressInUseMessage({ host, vip })
    return message === null ? [] : [finding('fatal', message, [id])]
  })
  const serverFindings = hosts
    .filter(([id]) => roles[id] === 'server' && leaving?.includes(id) !== true)
    .flatMap(([id, host]) => {
      const at = { id, host, vip }
      return [outsideNetworkMessage(at, node[id]), isKubeVip ? null : missingToolsMessage(at)].flatMap(
        (message) => (message === null ? [] : [finding('fatal', message, [id])]),
      )
    })
  return [...taken.slice(0, 1), ...serverFindings, ...(isKubeVip ? checkKubeVip(input, resolved) : [])]
}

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
  const servers = hostsOf((role) => role === 'server')
  const members = hostsOf(() => true)
  return announcedAddressesOf(spec)
    .filter(({ text }) => !before.includes(text))
    .flatMap((one) =>
      [...checkCloud(servers, one), ...checkDhcpRanges(members, one), ...checkDhcpLeases(members, one)].slice(
        0,
        1,
      ),
    )
}
