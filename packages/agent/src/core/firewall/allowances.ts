import { canonicalRuleset, type PortOrRange, type Ruleset, type FirewallSource } from '@drover/protocol'
import { aggregateCidrs } from './aggregate-cidrs.ts'
import { TUNNEL_PROTOCOLS, VRRP_PROTOCOL } from './generation.ts'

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
}: Ruleset): readonly FirewallAllowance[] => {
  const sources: Readonly<Record<FirewallSource, readonly string[]>> = {
    anyone: ['0.0.0.0/0', '::/0'],
    admins: aggregateCidrs(admins, MAX_SOURCES),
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
export const firewallAllowancesOf = (ruleset: Ruleset): readonly FirewallAllowance[] => {
  const allowances = CACHE.get(ruleset) ?? buildAllowances(canonicalRuleset(ruleset))
  CACHE.set(ruleset, allowances)
  return allowances
}
