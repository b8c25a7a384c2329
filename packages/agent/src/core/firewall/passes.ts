import { canonicalRuleset, type Ports, type Ruleset, type Source } from '@drover/protocol'
import { cover } from './cover.ts'

/**
 * Traffic that a firewall front end (ufw or firewalld) must allow, so that only Drover's own rules filter it.
 */
export type Pass = { readonly from: string } & (
  | { readonly kind: 'tcp' | 'udp'; readonly ports: readonly Ports[] }
  | { readonly kind: 'vrrp' }
  /** Traffic from pods to their host, and traffic forwarded to and from pods. */
  | { readonly kind: 'pods' }
)

/**
 * A firewall front end takes about 250 ms per rule. Above this many sources it gets aggregated networks, and
 * only Drover's table lists the individual addresses.
 */
const MOST = 12

/** Cached because the agent needs the result every few seconds, usually for the same ruleset. */
const KNOWN = new WeakMap<Ruleset, readonly Pass[]>()

const make = ({ admit, admins, nodes, servers, overlay, vrrp }: Ruleset): readonly Pass[] => {
  const sources: Readonly<Record<Source, readonly string[]>> = {
    anyone: ['0.0.0.0/0', '::/0'],
    admins: cover(admins, MOST),
    nodes: cover(nodes, MOST),
    servers: cover(servers, MOST),
  }
  return [
    ...admit.flatMap(({ from: who, proto, ports }) =>
      sources[who].map((from) => ({ kind: proto, from, ports })),
    ),
    ...(vrrp === true ? sources.servers.map((from) => ({ kind: 'vrrp' as const, from })) : []),
    ...overlay.map((from) => ({ kind: 'pods' as const, from })),
  ]
}

/** Returns the traffic that ufw or firewalld must allow for a ruleset to work. */
export const passesOf = (ruleset: Ruleset): readonly Pass[] => {
  const passes = KNOWN.get(ruleset) ?? make(canonicalRuleset(ruleset))
  KNOWN.set(ruleset, passes)
  return passes
}
