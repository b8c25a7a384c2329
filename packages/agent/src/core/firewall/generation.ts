import {
  type AllowRule,
  type FirewallMembers,
  LAN_NETWORKS,
  type PortOrRange,
  portBounds,
  type FirewallRules,
  type Ruleset,
  rulesDigest,
  subtractPorts,
} from '@drover/protocol'
import { VIRTUAL_INTERFACE_KINDS, VIRTUAL_INTERFACE_PREFIXES } from '@drover/protocol/net'
import {
  NFT_ACCEPT,
  nftAdd,
  nftChain,
  NFT_DROP,
  nftElement,
  type NftExpr,
  nftPayload,
  nftFlush,
  nftMatch,
  nftMeta,
  type NftCommand,
  nftValueOrSet,
  nftRule,
  nftSet,
} from './nft.ts'

/**
 * `isLegacy` selects the rules that Drover agents before capability 20 made of a ruleset. They filter only
 * the listed interfaces, and admins follow the host on all of them. A host keeps them until new rules are
 * tested.
 */
export type RuleForm = { readonly isLegacy?: true }

/**
 * Returns the ID of a rule generation (one version of the firewall rules), which is a prefix of the rules'
 * digest.
 */
export const generationIdOf = (rules: string): string => rules.slice(0, 12)
/** Returns the name of the nftables chain for one version (generation) of the firewall rules. */
export const generationChainName = (id: string): string => `gen_${id}`

/**
 * The nftables sets of cluster member addresses, by role and address family. Each version of the firewall
 * rules has its own sets.
 */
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
export const memberSetElements = (
  members: FirewallMembers,
  of: (typeof MEMBER_SETS)[number],
): readonly string[] => members[of.list].filter((address) => familyOf(address) === of.family)

const network = (cidr: string) => {
  const [addr = '', bits = ''] = cidr.split('/')
  return Number(bits) === (familyOf(addr) === 4 ? 32 : 128) ? addr : { prefix: { addr, len: Number(bits) } }
}

const portsOf = (all: readonly PortOrRange[]) =>
  nftValueOrSet(
    all.map((ports) => {
      const [first, last] = portBounds(ports)
      return first === last ? first : { range: [first, last] }
    }),
  )

const networksOf = (cidrs: readonly string[], family: 4 | 6): readonly string[] =>
  cidrs.filter((cidr) => familyOf(cidr) === family)

/**
 * Matches only traffic that didn't arrive on a public (`outside`) interface, where anyone could spoof a
 * cluster member's address.
 */
const notOnPublicInterface = ({ outside }: FirewallRules): NftExpr =>
  outside === undefined ? [] : [nftMatch(nftMeta('iifname'), nftValueOrSet(outside), '!=')]

/**
 * Returns the source matches for a rule: one expression per address family, or one empty expression if any
 * source is allowed.
 */
const sourcesOf = (admit: AllowRule, ruleset: FirewallRules, id: string): readonly NftExpr[] => {
  if (admit.from === 'anyone') return [[]]
  if (admit.from === 'admins') {
    return FAMILIES.flatMap((family) => {
      const mine = networksOf(ruleset.admins, family)
      return mine.length === 0
        ? []
        : [[nftMatch(nftPayload(IP[family], 'saddr'), nftValueOrSet(mine.map(network)))]]
    })
  }
  const prefix = admit.from === 'nodes' ? 'node' : 'srv'
  return FAMILIES.map((family) => [
    ...notOnPublicInterface(ruleset),
    nftMatch(nftPayload(IP[family], 'saddr'), `@${prefix}${String(family)}_${id}`),
  ])
}

const NEIGHBOUR_DISCOVERY_TYPES = [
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
const PING_RATE_LIMIT = { limit: { rate: 50, burst: 5, per: 'second' } } as const

/** Protocols are given by number, because minimal systems lack the file that defines their names. */
const IGMP_PROTOCOL = 2
export const VRRP_PROTOCOL = 112
export const TUNNEL_PROTOCOLS = { esp: 50, ipip: 4 } as const

const TO_THIS_HOST = nftMatch({ fib: { result: 'type', flags: ['daddr'] } }, 'local')

/** Admits mDNS and LLMNR. Routers don't forward their multicast, and unicast to these ports stays closed. */
export const LOCAL_NAMES_RULE: NftExpr = [
  nftMatch(nftPayload('udp', 'dport'), portsOf([5353, 5355])),
  nftMatch({ fib: { result: 'type', flags: ['daddr'] } }, 'multicast'),
  NFT_ACCEPT,
]

const matchUnguardedInterface = (guarded: readonly string[]) =>
  nftMatch(nftMeta('iifname'), nftValueOrSet([...guarded]), '!=')

/**
 * Returns the ports open only to admin networks. Pods on this host must not reach them, just as pods on other
 * hosts can't.
 */
const adminOnlyPorts = ({ admit }: FirewallRules, proto: AllowRule['proto']): readonly PortOrRange[] => {
  const of = (isOne: (from: AllowRule['from']) => boolean): readonly PortOrRange[] =>
    admit.filter((one) => one.proto === proto && isOne(one.from)).flatMap(({ ports }) => ports)
  return subtractPorts(
    of((from) => from === 'admins'),
    of((from) => from !== 'admins'),
  )
}

/**
 * Returns the rules that block pods from admin-only ports. Pods reach their own host through interfaces that
 * the other rules don't filter, so they need separate rules.
 */
const podRules = (ruleset: FirewallRules): readonly NftExpr[] =>
  (['tcp', 'udp'] as const).flatMap((proto) => {
    const ports = adminOnlyPorts(ruleset, proto)
    return FAMILIES.flatMap((family) => {
      const pods = networksOf(ruleset.overlay, family)
      if (ports.length === 0 || pods.length === 0) return []
      const isPod = nftMatch(nftPayload(IP[family], 'saddr'), nftValueOrSet(pods.map(network)))
      return [
        [
          matchUnguardedInterface(ruleset.guarded),
          isPod,
          TO_THIS_HOST,
          nftMatch(nftPayload(proto, 'dport'), portsOf(ports)),
          ...NFT_DROP,
        ],
      ]
    })
  })

/**
 * Accepts what arrives through bridges and tunnels, and from pods whatever their CNI calls its links. Any
 * other interface is filtered, so a renamed or new network card is too. Each prefix has a rule of its own,
 * because nft before 1.0.3 takes no wildcards in a set.
 */
const unfilteredInterfaceRules = ({ guarded, overlay }: FirewallRules): readonly NftExpr[] => {
  const names = ['lo', ...VIRTUAL_INTERFACE_PREFIXES.map((prefix) => `${prefix}*`)]
  const fromPods = FAMILIES.flatMap((family) => {
    const pods = networksOf(overlay, family).map(network)
    return pods.length === 0 ? [] : [nftMatch(nftPayload(IP[family], 'saddr'), nftValueOrSet(pods))]
  })
  return [
    ...names.map((name) => [nftMatch(nftMeta('iifname'), name)]),
    [nftMatch(nftMeta('iifkind'), nftValueOrSet(VIRTUAL_INTERFACE_KINDS))],
    ...fromPods.map((isPod) => [nftMatch(nftMeta('iifkind'), 'veth'), isPod]),
  ].map((matches) => [matchUnguardedInterface(guarded), ...matches, NFT_ACCEPT])
}

/**
 * The rules at the start of every version of the firewall. They accept replies, traffic on interfaces that
 * Drover doesn't filter, essential network protocols, and rate-limited pings.
 */
const baseRules = (ruleset: FirewallRules, { isLegacy }: RuleForm): readonly NftExpr[] => [
  [nftMatch({ ct: { key: 'state' } }, ['established', 'related'], 'in'), NFT_ACCEPT],
  ...podRules(ruleset),
  ...(isLegacy
    ? [[matchUnguardedInterface(ruleset.guarded), NFT_ACCEPT]]
    : unfilteredInterfaceRules(ruleset)),
  [nftMatch(nftPayload('icmpv6', 'type'), { set: [...NEIGHBOUR_DISCOVERY_TYPES] }), NFT_ACCEPT],
  [nftMatch(nftMeta('l4proto'), IGMP_PROTOCOL), NFT_ACCEPT],
  [nftMatch(nftPayload('udp', 'sport'), 67), nftMatch(nftPayload('udp', 'dport'), 68), NFT_ACCEPT],
  [nftMatch(nftPayload('udp', 'sport'), 547), nftMatch(nftPayload('udp', 'dport'), 546), NFT_ACCEPT],
  [nftMatch(nftPayload('icmp', 'type'), 'echo-request'), PING_RATE_LIMIT, NFT_ACCEPT],
  [nftMatch(nftPayload('icmpv6', 'type'), 'echo-request'), PING_RATE_LIMIT, NFT_ACCEPT],
]

const fromNodes = (ruleset: FirewallRules, family: 4 | 6, id: string): NftExpr => [
  ...notOnPublicInterface(ruleset),
  nftMatch(nftPayload(IP[family], 'saddr'), `@node${String(family)}_${id}`),
]

/**
 * Accepts pod traffic that arrives without a tunnel: to pods from pods and nodes, and from pods to the TCP
 * ports that nodes may reach. UDP ports stay closed, because anyone can forge a datagram from a pod's
 * address.
 */
const routedPodRules = (ruleset: FirewallRules, id: string): readonly NftExpr[] =>
  FAMILIES.flatMap((family) => {
    const pods = networksOf(ruleset.routed ?? [], family)
    if (pods.length === 0) return []
    const isPod = (field: string) => nftMatch(nftPayload(IP[family], field), nftValueOrSet(pods.map(network)))
    const fromPods = [...notOnPublicInterface(ruleset), isPod('saddr')]
    return [
      [...fromNodes(ruleset, family, id), isPod('daddr'), NFT_ACCEPT],
      [...fromPods, isPod('daddr'), NFT_ACCEPT],
      ...ruleset.admit
        .filter(({ from, proto }) => from === 'nodes' && proto === 'tcp')
        .map(({ ports }) => [
          ...fromPods,
          TO_THIS_HOST,
          nftMatch(nftPayload('tcp', 'dport'), portsOf(ports)),
          NFT_ACCEPT,
        ]),
    ]
  })

const tunnelProtocolRules = (ruleset: FirewallRules, id: string): readonly NftExpr[] =>
  (ruleset.protocols ?? []).flatMap((name) =>
    FAMILIES.map((family) => [
      ...fromNodes(ruleset, family, id),
      nftMatch(nftMeta('l4proto'), TUNNEL_PROTOCOLS[name]),
      NFT_ACCEPT,
    ]),
  )

/**
 * Returns rules that open the admin ports to private networks if the node interface gets a private address
 * outside the planned networks, as with a new router. The rules match nothing until then, and work without
 * the Drover agent or the coordinator.
 */
const newNetworkRules = (
  { plannedNetworks, admit, guarded, nodeInterface = guarded[0] ?? '' }: FirewallRules,
  { isLegacy }: RuleForm,
): readonly NftExpr[] =>
  plannedNetworks === undefined
    ? []
    : admit
        .filter(({ from }) => from === 'admins')
        .map(({ proto, ports }) => [
          nftMatch(nftPayload('ip', 'daddr'), nftValueOrSet(plannedNetworks.map(network)), '!='),
          ...(isLegacy ? [] : [nftMatch(nftMeta('iifname'), nodeInterface)]),
          ...['daddr', 'saddr'].map((field) =>
            nftMatch(nftPayload('ip', field), nftValueOrSet(LAN_NETWORKS.map(network))),
          ),
          nftMatch({ fib: { result: 'type', flags: ['daddr', 'iif'] } }, 'local'),
          nftMatch(nftPayload(proto, 'dport'), portsOf(ports)),
          NFT_ACCEPT,
        ])

/**
 * Returns the nftables rules for a ruleset, in order and ending with a drop. The ruleset must be in canonical
 * form.
 */
export const buildNftChainRules = (
  ruleset: FirewallRules,
  id: string,
  form: RuleForm = {},
): readonly NftExpr[] => [
  ...baseRules(ruleset, form),
  ...(ruleset.localNames === true ? [LOCAL_NAMES_RULE] : []),
  ...routedPodRules(ruleset, id),
  ...tunnelProtocolRules(ruleset, id),
  ...FAMILIES.flatMap((family) => {
    const mine = networksOf(ruleset.overlay, family)
    return mine.length === 0
      ? []
      : [[nftMatch(nftPayload(IP[family], 'daddr'), nftValueOrSet(mine.map(network))), ...NFT_DROP]]
  }),
  ...(ruleset.vrrp === true
    ? [
        [
          ...notOnPublicInterface(ruleset),
          nftMatch(nftPayload('ip', 'saddr'), `@srv4_${id}`),
          nftMatch(nftMeta('l4proto'), VRRP_PROTOCOL),
          NFT_ACCEPT,
        ],
      ]
    : []),
  ...ruleset.admit.flatMap((admit) =>
    sourcesOf(admit, ruleset, id).map((source) => [
      ...source,
      nftMatch(nftPayload(admit.proto, 'dport'), portsOf(admit.ports)),
      NFT_ACCEPT,
    ]),
  ),
  ...newNetworkRules(ruleset, form),
  NFT_DROP,
]

/**
 * Returns the commands that create or rebuild the nftables chain and sets for a ruleset, without sending
 * traffic to them. The ruleset must be in canonical form.
 */
export const createGenerationCommands = (ruleset: Ruleset, form?: RuleForm): readonly NftCommand[] => {
  const id = generationIdOf(rulesDigest(ruleset))
  const name = generationChainName(id)
  return [
    ...MEMBER_SETS.flatMap((of) => {
      const elements = memberSetElements(ruleset, of)
      const filled = elements.length === 0 ? [] : [nftAdd(nftElement(of.prefix + id, elements))]
      return [nftAdd(nftSet(of.prefix + id, { type: of.type })), nftFlush(nftSet(of.prefix + id)), ...filled]
    }),
    nftAdd(nftChain(name)),
    nftFlush(nftChain(name)),
    ...buildNftChainRules(ruleset, id, form).map((expr) => nftAdd(nftRule(name, expr))),
  ]
}
