import {
  ADDRESS_BITS,
  canonicalRuleset,
  type FirewallSource,
  formatIpAddress,
  LAN_NETWORKS,
  mergeCidrs,
  parseCidr,
  type PortOrRange,
  type Ruleset,
} from '@drover/protocol'
import { TUNNEL_PROTOCOLS, VRRP_PROTOCOL } from './generation.ts'

const aggregateFamily = (cidrs: readonly string[], family: 4 | 6, max: number): readonly string[] => {
  const own = cidrs.flatMap((text) => parseCidr(text) ?? []).filter((cidr) => cidr.family === family)
  const truncateTo = (longest: number): ReadonlySet<string> =>
    new Set(
      own.map(({ base, prefix }) => {
        const hostBits = BigInt(ADDRESS_BITS[family] - Math.min(prefix, longest))
        return `${formatIpAddress(family, (base >> hostBits) << hostBits)}/${String(Math.min(prefix, longest))}`
      }),
    )
  let longest: number = ADDRESS_BITS[family]
  while (truncateTo(longest).size > max) longest -= 4
  return [...truncateTo(longest)].toSorted()
}

/**
 * Aggregates networks into at most `max` covering CIDRs per address family, leaving them unchanged if they
 * already fit. Single addresses are accepted with or without a prefix length and returned without one.
 */
export const aggregateCidrs = (networks: readonly string[], max: number): readonly string[] => {
  const cidrs = networks.map((text) =>
    text.includes('/') ? text : `${text}/${text.includes(':') ? '128' : '32'}`,
  )
  return ([4, 6] as const).flatMap((family) =>
    aggregateFamily(cidrs, family, max).map((text) => text.replace(`/${String(ADDRESS_BITS[family])}`, '')),
  )
}

/** Traffic that a firewall front end (ufw or firewalld) must allow, so that only Drover's own rules filter it. */
export type FirewallAllowance = { readonly from: string } & (
  | { readonly kind: 'tcp' | 'udp'; readonly ports: readonly PortOrRange[] }
  | { readonly kind: 'protocol'; readonly protocol: number }
  /** Traffic from pods to their host, and traffic forwarded to and from pods. */
  | { readonly kind: 'pods' }
)

/**
 * The maximum number of source addresses given to ufw or firewalld, which take about 250 ms per rule. Longer
 * lists are aggregated into networks for them, while Drover's nftables table still lists each address.
 */
const MAX_SOURCES = 12

/** Cached because the agent needs the result every few seconds, usually for the same ruleset. */
const CACHE = new WeakMap<Ruleset, readonly FirewallAllowance[]>()

const buildAllowances = ({
  admit,
  admins,
  nodes,
  servers,
  overlay,
  vrrp,
  protocols = [],
  plannedNetworks,
}: Ruleset): readonly FirewallAllowance[] => {
  const sources: Readonly<Record<FirewallSource, readonly string[]>> = {
    anyone: ['0.0.0.0/0', '::/0'],
    admins: aggregateCidrs(
      plannedNetworks === undefined ? admins : mergeCidrs([...admins, ...LAN_NETWORKS]),
      MAX_SOURCES,
    ),
    nodes: aggregateCidrs(nodes, MAX_SOURCES),
    servers: aggregateCidrs(servers, MAX_SOURCES),
  }
  const allow = (who: FirewallSource, protocol: number): readonly FirewallAllowance[] =>
    sources[who].map((from) => ({ kind: 'protocol', from, protocol }))
  return [
    ...admit.flatMap(({ from: who, proto, ports }) =>
      sources[who].map((from) => ({ kind: proto, from, ports })),
    ),
    ...(vrrp === true ? allow('servers', VRRP_PROTOCOL) : []),
    ...protocols.flatMap((name) => allow('nodes', TUNNEL_PROTOCOLS[name])),
    ...overlay.map((from) => ({ kind: 'pods' as const, from })),
  ]
}

/** Returns the traffic that ufw or firewalld must allow for a ruleset to work. */
export const firewallAllowancesOf = (ruleset: Ruleset): readonly FirewallAllowance[] =>
  CACHE.getOrInsertComputed(ruleset, () => buildAllowances(canonicalRuleset(ruleset)))
