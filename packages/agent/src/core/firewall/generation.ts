import {
  type Admit,
  type Members,
  type Ports,
  portSpan,
  type Rules,
  type Ruleset,
  rulesDigest,
  withoutPorts,
} from '@drover/protocol'
import {
  ACCEPT,
  add,
  chain,
  DROP,
  element,
  type Expr,
  field,
  flush,
  match,
  meta,
  type NftCommand,
  oneOrSet,
  rule,
  set,
} from './nft.ts'

/**
 * Returns the ID of a rule generation (one version of the firewall rules), which is a prefix of the rules'
 * digest.
 */
export const generationOf = (rules: string): string => rules.slice(0, 12)
/** Returns the name of the nftables chain that holds a generation's rules. */
export const chainOf = (id: string): string => `gen_${id}`

/** The nftables sets that hold a generation's member addresses, by role and address family. */
export const MEMBER_SETS = [
  { prefix: 'node4_', list: 'nodes', family: 4, type: 'ipv4_addr' },
  { prefix: 'node6_', list: 'nodes', family: 6, type: 'ipv6_addr' },
  { prefix: 'srv4_', list: 'servers', family: 4, type: 'ipv4_addr' },
  { prefix: 'srv6_', list: 'servers', family: 6, type: 'ipv6_addr' },
] as const

const familyOf = (address: string): 4 | 6 => (address.includes(':') ? 6 : 4)
const IP = { 4: 'ip', 6: 'ip6' } as const
const FAMILIES = [4, 6] as const

/** Returns the member addresses that belong in the given nftables set. */
export const elementsOf = (members: Members, of: (typeof MEMBER_SETS)[number]): readonly string[] =>
  members[of.list].filter((address) => familyOf(address) === of.family)

const network = (cidr: string) => {
  const [addr = '', bits = ''] = cidr.split('/')
  return Number(bits) === (familyOf(addr) === 4 ? 32 : 128) ? addr : { prefix: { addr, len: Number(bits) } }
}

const portsOf = (all: readonly Ports[]) =>
  oneOrSet(
    all.map((ports) => {
      const [first, last] = portSpan(ports)
      return first === last ? first : { range: [first, last] }
    }),
  )

const networksOf = (cidrs: readonly string[], family: 4 | 6): readonly string[] =>
  cidrs.filter((cidr) => familyOf(cidr) === family)

/** Excludes the `outside` interfaces, where anyone could spoof a cluster member's address. */
const inside = ({ outside }: Rules): Expr =>
  outside === undefined ? [] : [match(meta('iifname'), oneOrSet(outside), '!=')]

/**
 * Returns the source matches for a rule: one expression per address family, or one empty expression if any
 * source is allowed.
 */
const sourcesOf = (admit: Admit, ruleset: Rules, id: string): readonly Expr[] => {
  if (admit.from === 'anyone') return [[]]
  if (admit.from === 'admins') {
    return FAMILIES.flatMap((family) => {
      const mine = networksOf(ruleset.admins, family)
      return mine.length === 0 ? [] : [[match(field(IP[family], 'saddr'), oneOrSet(mine.map(network)))]]
    })
  }
  const prefix = admit.from === 'nodes' ? 'node' : 'srv'
  return FAMILIES.map((family) => [
    ...inside(ruleset),
    match(field(IP[family], 'saddr'), `@${prefix}${String(family)}_${id}`),
  ])
}

const NEIGHBOURS = [
  'mld-listener-query',
  'mld-listener-report',
  'mld-listener-done',
  'mld2-listener-report',
  'nd-router-solicit',
  'nd-router-advert',
  'nd-neighbor-solicit',
  'nd-neighbor-advert',
  'nd-redirect',
] as const
const PINGS = { limit: { rate: 50, burst: 5, per: 'second' } } as const

/** Protocols are given by number, because minimal systems lack the file that defines their names. */
const IGMP = 2
export const VRRP = 112

const unguarded = (guarded: readonly string[]) => match(meta('iifname'), oneOrSet([...guarded]), '!=')

/**
 * Returns the ports open only to admin networks. Pods on this host must not reach them, just as pods on other
 * hosts can't.
 */
const adminsAlone = ({ admit }: Rules, proto: Admit['proto']): readonly Ports[] => {
  const of = (isOne: (from: Admit['from']) => boolean): readonly Ports[] =>
    admit.filter((one) => one.proto === proto && isOne(one.from)).flatMap(({ ports }) => ports)
  return withoutPorts(
    of((from) => from === 'admins'),
    of((from) => from !== 'admins'),
  )
}

/**
 * Blocks pods from admin-only ports. This needs its own rules, because pods reach their host without crossing
 * a guarded interface.
 */
const fromPods = (ruleset: Rules): readonly Expr[] =>
  (['tcp', 'udp'] as const).flatMap((proto) => {
    const ports = adminsAlone(ruleset, proto)
    return FAMILIES.flatMap((family) => {
      const pods = networksOf(ruleset.overlay, family)
      if (ports.length === 0 || pods.length === 0) return []
      const isPod = match(field(IP[family], 'saddr'), oneOrSet(pods.map(network)))
      const isHere = match({ fib: { result: 'type', flags: ['daddr'] } }, 'local')
      return [
        [unguarded(ruleset.guarded), isPod, isHere, match(field(proto, 'dport'), portsOf(ports)), ...DROP],
      ]
    })
  })

/**
 * The rules that every generation starts with. They accept replies, traffic on unguarded interfaces,
 * essential network protocols, and rate-limited pings.
 */
const always = (ruleset: Rules): readonly Expr[] => [
  [match({ ct: { key: 'state' } }, ['established', 'related'], 'in'), ACCEPT],
  ...fromPods(ruleset),
  [unguarded(ruleset.guarded), ACCEPT],
  [match(field('icmpv6', 'type'), { set: [...NEIGHBOURS] }), ACCEPT],
  [match(meta('l4proto'), IGMP), ACCEPT],
  [match(field('udp', 'sport'), 67), match(field('udp', 'dport'), 68), ACCEPT],
  [match(field('udp', 'sport'), 547), match(field('udp', 'dport'), 546), ACCEPT],
  [match(field('icmp', 'type'), 'echo-request'), PINGS, ACCEPT],
  [match(field('icmpv6', 'type'), 'echo-request'), PINGS, ACCEPT],
]

/** Returns a generation's rules in order, ending with a drop. The ruleset must be canonical. */
export const rulesOf = (ruleset: Rules, id: string): readonly Expr[] => [
  ...always(ruleset),
  ...FAMILIES.flatMap((family) => {
    const mine = networksOf(ruleset.overlay, family)
    return mine.length === 0
      ? []
      : [[match(field(IP[family], 'daddr'), oneOrSet(mine.map(network))), ...DROP]]
  }),
  ...(ruleset.vrrp === true
    ? [[...inside(ruleset), match(field('ip', 'saddr'), `@srv4_${id}`), match(meta('l4proto'), VRRP), ACCEPT]]
    : []),
  ...ruleset.admit.flatMap((admit) =>
    sourcesOf(admit, ruleset, id).map((source) => [
      ...source,
      match(field(admit.proto, 'dport'), portsOf(admit.ports)),
      ACCEPT,
    ]),
  ),
  DROP,
]

/**
 * Creates or rebuilds a generation's chain and sets without sending traffic to them. The ruleset must be
 * canonical.
 */
export const makeGeneration = (ruleset: Ruleset): readonly NftCommand[] => {
  const id = generationOf(rulesDigest(ruleset))
  const name = chainOf(id)
  return [
    ...MEMBER_SETS.flatMap((of) => {
      const elements = elementsOf(ruleset, of)
      const filled = elements.length === 0 ? [] : [add(element(of.prefix + id, elements))]
      return [add(set(of.prefix + id, { type: of.type })), flush(set(of.prefix + id)), ...filled]
    }),
    add(chain(name)),
    flush(chain(name)),
    ...rulesOf(ruleset, id).map((expr) => add(rule(name, expr))),
  ]
}
