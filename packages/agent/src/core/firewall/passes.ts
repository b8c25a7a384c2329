import { canonicalRuleset, type Ports, type Ruleset, type Source } from '@drover/protocol'
import { cover } from './cover.ts'

/** Something that a front end has to let through, so that Drover's own rules alone decide on it. */
export type Pass = { readonly from: string } & (
  | { readonly kind: 'tcp' | 'udp'; readonly ports: readonly Ports[] }
  | { readonly kind: 'vrrp' }
  /** Pods reach their host, and are forwarded to and from. */
  | { readonly kind: 'pods' }
)

/**
 * A front end takes a quarter of a second for each rule: beyond so many sources it gets the networks that
 * they are in, and only Drover's table knows the single addresses.
 */
const MOST = 12

/** The resident agent asks every few seconds, mostly of the same rules. */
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

/** What a front end has to let through for a ruleset. */
export const passesOf = (ruleset: Ruleset): readonly Pass[] => {
  const passes = KNOWN.get(ruleset) ?? make(canonicalRuleset(ruleset))
  KNOWN.set(ruleset, passes)
  return passes
}
