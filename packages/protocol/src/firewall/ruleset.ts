import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex } from '@noble/hashes/utils.js'
import * as z from 'zod'
import { type Hash, Sha256Schema } from '../base/ids.ts'
import { canonicalJson } from '../base/json.ts'
import { canonicalAddress, mergeCidrs } from '../net/merge-cidrs.ts'
import { mergePorts, portBounds } from './ports.ts'

const ip = () => z.union([z.ipv4(), z.ipv6()])
const cidr = () => z.union([z.cidrv4(), z.cidrv6()])
const range = () =>
  z
    .string()
    .regex(/^[1-9]\d{0,4}-[1-9]\d{0,4}$/)
    .refine(
      (text) => portBounds(text)[0] < portBounds(text)[1] && portBounds(text)[1] <= 65_535,
      'must be a range such as 8000-8100, 65535 at most',
    )

/** A network interface name that the kernel accepts. */
export const NicNameSchema = z.string().regex(/^[A-Za-z0-9][A-Za-z0-9_.:-]{0,14}$/)

/**
 * The sources that a firewall rule can allow: anyone, the admin networks, all cluster members, or only the
 * servers.
 */
export const FIREWALL_SOURCES = ['anyone', 'admins', 'nodes', 'servers'] as const
export type FirewallSource = (typeof FIREWALL_SOURCES)[number]

const admit = () =>
  z.strictObject({
    from: z.enum(FIREWALL_SOURCES),
    proto: z.enum(['tcp', 'udp']),
    ports: z
      .array(z.union([z.int().min(1).max(65_535), range()]))
      .min(1)
      .max(64),
  })

const members = () => ({
  nodes: z.array(ip()).max(2_500).describe('node addresses of all members'),
  servers: z.array(ip()).max(64).describe('node addresses of the servers'),
})

const rules = () => ({
  guarded: z
    .array(NicNameSchema)
    .min(1)
    .max(16)
    .describe('interfaces to filter; so is any other that is not a bridge or tunnel'),
  nodeInterface: NicNameSchema.exactOptional().describe(
    'the guarded interface with the node address, to which plannedNetworks applies; default: the first',
  ),
  localNames: z
    .literal(true)
    .exactOptional()
    .describe('admit multicast mDNS and LLMNR, which resolve names such as NAME.local'),
  admins: z.array(cidr()).max(64),
  admit: z.array(admit()).max(32),
  overlay: z
    .array(cidr())
    .max(8)
    .describe('pod and service networks: dropped when they arrive on a guarded interface'),
  outside: z
    .array(NicNameSchema)
    .min(1)
    .max(16)
    .exactOptional()
    .describe('guarded interfaces on which nobody counts as a node; default: none'),
  vrrp: z
    .literal(true)
    .exactOptional()
    .describe('servers hear each other by VRRP (IP protocol 112), as keepalived does; default: no'),
  routed: z
    .array(cidr())
    .min(1)
    .max(8)
    .exactOptional()
    .describe('pod networks whose traffic may arrive from other nodes without a tunnel; default: none'),
  protocols: z
    .array(z.enum(['esp', 'ipip']))
    .min(1)
    .max(2)
    .exactOptional()
    .describe('IP protocols that carry pod traffic between nodes; default: none'),
  plannedNetworks: z
    .array(z.cidrv4())
    .min(1)
    .max(16)
    .exactOptional()
    .describe(
      "the host's own networks; at a private address outside them, all private sources count as admins; default: they never do",
    ),
})

/** The addresses of a cluster's nodes and servers. */
export const FirewallMembersSchema = z.lazy(() => z.strictObject(members()))
export type FirewallMembers = z.infer<typeof FirewallMembersSchema>

/**
 * A host's complete firewall ruleset. Inbound traffic on a filtered interface is dropped unless it is allowed
 * here.
 */
export const RulesetSchema = z.lazy(() => z.strictObject({ ...rules(), ...members() }))
export type Ruleset = z.infer<typeof RulesetSchema>
/** A ruleset without the member addresses. */
export const FirewallRulesSchema = z.lazy(() => z.strictObject(rules()))
export type FirewallRules = z.infer<typeof FirewallRulesSchema>
/** One (source, protocol, ports) line of a ruleset. */
export type AllowRule = Ruleset['admit'][number]

/**
 * The digests of a ruleset's rules and of its node addresses. They are separate because a rule change is
 * tested before it is committed, while addresses are updated in place.
 */
export const RulesetDigestsSchema = z.strictObject({ rules: Sha256Schema, members: Sha256Schema })
export type RulesetDigests = z.infer<typeof RulesetDigestsSchema>

const sortedUnique = <T extends string>(texts: readonly T[]): T[] => [...new Set(texts)].toSorted()

/** Normalises member addresses so that equal sets serialise identically. */
export const normalizeMemberAddresses = ({ nodes, servers }: FirewallMembers): FirewallMembers => ({
  nodes: sortedUnique(nodes.map(canonicalAddress)),
  servers: sortedUnique(servers.map(canonicalAddress)),
})

const canonicalAllowRules = (ruleset: FirewallRules): AllowRule[] => {
  const from = FIREWALL_SOURCES.filter((source) => source !== 'admins' || ruleset.admins.length > 0)
  return from.flatMap((source) =>
    (['tcp', 'udp'] as const).flatMap((proto) => {
      const ports = ruleset.admit
        .filter((one) => one.from === source && one.proto === proto)
        .flatMap((one) => one.ports)
      return ports.length === 0 ? [] : [{ from: source, proto, ports: mergePorts(ports) }]
    }),
  )
}

/** Returns true if any rule allows traffic based on cluster membership. */
const dependsOnMembers = ({ vrrp, routed, protocols }: FirewallRules, admit: readonly AllowRule[]): boolean =>
  (vrrp ?? routed ?? protocols) !== undefined ||
  admit.some(({ from }) => from === 'nodes' || from === 'servers')

const canonicalFollowing = (
  { nodeInterface, plannedNetworks }: FirewallRules,
  hasAdminPorts: boolean,
): Pick<FirewallRules, 'nodeInterface' | 'plannedNetworks'> => ({
  ...(nodeInterface === undefined ? {} : { nodeInterface }),
  ...(plannedNetworks === undefined || !hasAdminPorts
    ? {}
    : { plannedNetworks: mergeCidrs(plannedNetworks) }),
})

/** Normalises rules so that equivalent ones serialise identically. Settings that have no effect are dropped. */
const canonicalRules = (ruleset: FirewallRules): FirewallRules => {
  const admit = canonicalAllowRules(ruleset)
  const outside = sortedUnique(ruleset.outside ?? [])
  const hasAdminPorts = admit.some(({ from }) => from === 'admins')
  return {
    guarded: sortedUnique(ruleset.guarded),
    admins: hasAdminPorts ? mergeCidrs(ruleset.admins) : [],
    admit,
    overlay: mergeCidrs(ruleset.overlay),
    ...(outside.length > 0 && dependsOnMembers(ruleset, admit) ? { outside } : {}),
    ...(ruleset.vrrp === true ? { vrrp: true } : {}),
    ...(ruleset.localNames === true ? { localNames: true } : {}),
    ...canonicalFollowing(ruleset, hasAdminPorts),
    ...(ruleset.routed === undefined ? {} : { routed: mergeCidrs(ruleset.routed) }),
    ...(ruleset.protocols === undefined ? {} : { protocols: sortedUnique(ruleset.protocols) }),
  }
}

/** Normalises a complete ruleset. Rulesets should be sent to hosts in this form. */
export const canonicalRuleset = (ruleset: Ruleset): Ruleset => ({
  ...canonicalRules(ruleset),
  ...normalizeMemberAddresses(ruleset),
})

/**
 * Returns the SHA-256 of a value's canonical JSON. The JSON is plain ASCII, so each character code is used as
 * one byte.
 */
const digestOf = (value: Parameters<typeof canonicalJson>[0]): Hash => {
  const text = canonicalJson(value)
  return bytesToHex(sha256(Uint8Array.from(text, (letter) => letter.charCodeAt(0))))
}

/** The SHA-256 of a ruleset without its members. `firewall.commit` identifies rules by this digest. */
export const rulesDigest = (ruleset: FirewallRules): Hash => digestOf(canonicalRules(ruleset))

/**
 * All hosts of a cluster share one member list object, and hashing it takes several milliseconds, so the
 * digest is cached.
 */
const MEMBERS_DIGEST_CACHE = new WeakMap<
  readonly string[],
  { readonly servers: readonly string[]; readonly digest: Hash }
>()

/**
 * The SHA-256 of the member addresses. Don't mutate the lists afterwards, because the digest is cached by
 * their identity.
 */
export const memberAddressesDigest = ({ nodes, servers }: FirewallMembers): Hash => {
  const cached = MEMBERS_DIGEST_CACHE.get(nodes)
  if (cached?.servers === servers) return cached.digest
  const digest = digestOf(normalizeMemberAddresses({ nodes, servers }))
  MEMBERS_DIGEST_CACHE.set(nodes, { servers, digest })
  return digest
}

export const rulesetDigests = (ruleset: Ruleset): RulesetDigests => ({
  rules: rulesDigest(ruleset),
  members: memberAddressesDigest(ruleset),
})

/**
 * Firewall rules for a small cluster: admins can reach SSH and the API, and nodes can reach the ports that
 * k3s needs.
 */
export const EXAMPLE_RULESET: Ruleset = {
  guarded: ['eth0'],
  nodes: ['10.0.0.11', '10.0.0.12'],
  servers: ['10.0.0.11'],
  admins: ['10.0.0.2/32'],
  admit: [
    { from: 'admins', proto: 'tcp', ports: [22, 6443] },
    { from: 'nodes', proto: 'tcp', ports: [6443, 10_250] },
    { from: 'nodes', proto: 'udp', ports: [8472] },
  ],
  overlay: ['10.42.0.0/15'],
}
