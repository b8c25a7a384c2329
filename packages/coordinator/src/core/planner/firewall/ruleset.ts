import {
  canonicalRuleset,
  cidrStringsOverlap,
  type ClusterSpec,
  type FirewallMembers,
  firewallOf,
  type HostId,
  type MemberListDigest,
  normalizeMemberAddresses,
  type PlannerInput,
  type ResolvedConfig,
  type ResolvedFirewall,
  type Role,
  rulesDigest,
  type Ruleset,
  toMemberListDigest,
} from '@drover/protocol'
import { otherCniOf, podNetworkOf, splitCommaList } from '@drover/protocol/spec'
import { essentialTcpPorts, hostPortOpenings, portOpeningsOf } from './ports.ts'

/** The firewall that a host should have, with the digests of its rules and of its member list. */
export type DesiredFirewall = {
  readonly ruleset: Ruleset
  readonly rules: string
  readonly members: string
  /** The digest and size of the member address list. Actions carry this instead of the list itself. */
  readonly ref: MemberListDigest
  /** The TCP ports that must stay reachable. They are tested from outside before new rules are kept. */
  readonly keep: readonly number[]
}

type MemberAddresses = { readonly list: FirewallMembers; readonly ref: MemberListDigest }
type CachedFirewalls = {
  readonly spec: ClusterSpec
  readonly sources: MemberAddresses
  readonly hosts: Map<HostId, DesiredFirewall | null>
}

/**
 * A resolved config is one immutable object, so the firewalls derived from it are computed once, even for a
 * thousand hosts.
 */
const FIREWALL_CACHE = new WeakMap<ResolvedConfig, CachedFirewalls>()

/** Returns every address that a member's traffic may come from. */
const sourceAddressesOf = ({ node, firewall }: ResolvedConfig, id: HostId): readonly string[] => {
  const { ip, secondIp, externalIps = [] } = node[id] ?? {}
  const { externalIp, flannelIps = [] } = firewall?.hosts[id] ?? {}
  return [ip, secondIp, ...externalIps, externalIp, ...flannelIps].filter((one) => one !== undefined)
}

const addressesOf = (resolved: ResolvedConfig, only?: Role): string[] =>
  (Object.keys(resolved.roles) as HostId[])
    .filter((id) => only === undefined || resolved.roles[id] === only)
    .flatMap((id) => sourceAddressesOf(resolved, id))

const MEMBERS_CACHE = new WeakMap<ResolvedConfig, MemberAddresses>()

/** Returns a cluster's member addresses and their digest, cached per resolved config. */
export const firewallMembersOf = (resolved: ResolvedConfig): MemberAddresses =>
  MEMBERS_CACHE.getOrInsertComputed(resolved, () => {
    const list = normalizeMemberAddresses({
      nodes: addressesOf(resolved),
      servers: addressesOf(resolved, 'server'),
    })
    return { list, ref: toMemberListDigest(list) }
  })

/** Whether another CNI uses a tunnel depends on settings that Drover can't see, so both ways are allowed. */
const podTrafficOf = (spec: ClusterSpec): Pick<Ruleset, 'routed' | 'protocols'> => {
  const protocols = otherCniOf(spec)?.known?.protocols
  return {
    ...(podNetworkOf(spec).ports.length === 0 ? { routed: splitCommaList(spec.network.pods) } : {}),
    ...(protocols === undefined ? {} : { protocols: [...protocols] }),
  }
}

const ownNetworksOf = ({
  nodeInterface,
  localNames,
  outside,
  plannedNetworks,
}: ResolvedFirewall['hosts'][HostId]): Pick<
  Ruleset,
  'nodeInterface' | 'localNames' | 'outside' | 'plannedNetworks'
> => ({
  ...(localNames === undefined ? {} : { localNames }),
  ...(nodeInterface === undefined ? {} : { nodeInterface }),
  ...(outside === undefined ? {} : { outside: [...outside] }),
  ...(plannedNetworks === undefined ? {} : { plannedNetworks: [...plannedNetworks] }),
})

const buildDesiredFirewall = (
  input: Pick<PlannerInput, 'spec' | 'resolved'>,
  sources: MemberAddresses,
  id: HostId,
): DesiredFirewall | null => {
  const { spec, resolved } = input
  const { network } = spec
  const firewall = firewallOf(spec)
  const role = resolved.roles[id]
  const host = resolved.firewall?.hosts[id]
  if (firewall === undefined || role === undefined || host === undefined) return null
  const rules = canonicalRuleset({
    guarded: [...host.guarded],
    nodes: [],
    servers: [],
    admins: firewall.admins ?? [],
    admit: [...portOpeningsOf(spec, role), ...hostPortOpenings(host, '')].map(({ from, proto, ports }) => ({
      from,
      proto,
      ports,
    })),
    // nftables refuses a set in which one range contains another.
    overlay: [network.pods, network.services]
      .flatMap(splitCommaList)
      .filter((cidr, at, all) => !all.slice(0, at).some((one) => cidrStringsOverlap(one, cidr))),
    ...podTrafficOf(spec),
    ...ownNetworksOf(host),
    ...(role === 'server' && spec.vip?.by === 'keepalived' ? { vrrp: true } : {}),
  })
  const ruleset: Ruleset = { ...rules, ...sources.list }
  const keep = [
    ...new Set([
      ...firewall.ssh,
      ...essentialTcpPorts(spec, role),
      ...(host.coordinator === null ? [] : [host.coordinator]),
    ]),
  ].toSorted((a, b) => a - b)
  return { ruleset, rules: rulesDigest(ruleset), members: sources.ref.digest, ref: sources.ref, keep }
}

/**
 * Returns the firewall that the spec and resolved config give a host, or null if the spec has none. The
 * result is deterministic.
 */
export const desiredFirewall = (
  input: Pick<PlannerInput, 'spec' | 'resolved'>,
  id: HostId,
): DesiredFirewall | null => {
  let cached = FIREWALL_CACHE.get(input.resolved)
  if (cached?.spec !== input.spec) {
    cached = { spec: input.spec, sources: firewallMembersOf(input.resolved), hosts: new Map() }
    FIREWALL_CACHE.set(input.resolved, cached)
  }
  const { hosts, sources } = cached
  return hosts.getOrInsertComputed(id, () => buildDesiredFirewall(input, sources, id))
}
