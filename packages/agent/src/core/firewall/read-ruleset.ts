import {
  type AllowRule,
  canonicalRuleset,
  type Json,
  type FirewallMembers,
  type Ruleset,
  rulesDigest,
  type FirewallSource,
} from '@drover/protocol'
import {
  buildNftChainRules,
  generationChainName,
  generationIdOf,
  LOCAL_NAMES_RULE,
  MEMBER_SETS,
  type RuleForm,
  TUNNEL_PROTOCOLS,
  VRRP_PROTOCOL,
} from './generation.ts'
import type { NftExpr } from './nft.ts'
import {
  jsonField,
  nftOperandNetworks,
  normalizeNftRule,
  nftOperandPorts,
  nftOperandProtocols,
  nftOperandValues,
  nftOperandStrings,
} from './normalize-rule.ts'
import type { NftTable } from './table.ts'

type Match = { readonly field: string; readonly protocol: string; readonly right: Json | undefined }

const matchesOf = (expr: NftExpr): readonly Match[] =>
  expr.flatMap((part) => {
    const left = jsonField(part, 'match', 'left', 'payload')
    const name = jsonField(left, 'field')
    const protocol = jsonField(left, 'protocol')
    return typeof name === 'string' && typeof protocol === 'string'
      ? [{ field: name, protocol, right: jsonField(part, 'match', 'right') }]
      : []
  })

const sourceOf = (right: Json | undefined): FirewallSource => {
  if (typeof right === 'string' && right.startsWith('@node')) return 'nodes'
  return typeof right === 'string' && right.startsWith('@srv') ? 'servers' : 'admins'
}

type ParsedAdmit = { readonly admit: AllowRule; readonly admins: readonly string[] }

const isAccept = (expr: NftExpr): boolean => jsonField(expr.at(-1), 'accept') !== undefined

const isForPods = (expr: NftExpr): boolean =>
  expr.some((part) => jsonField(part, 'match', 'left', 'fib') !== undefined)

/** Parses an nft rule that opens ports. Returns null for any other rule. */
const parseAdmitRule = (expr: NftExpr): ParsedAdmit | null => {
  const matches = matchesOf(expr)
  const [port, ...others] = matches.filter(({ field }) => field === 'dport')
  if (
    !isAccept(expr) ||
    port === undefined ||
    others.length > 0 ||
    matches.some(({ field }) => field === 'sport')
  )
    return null
  if (port.protocol !== 'tcp' && port.protocol !== 'udp') return null
  const address = matches.find(({ field }) => field === 'saddr')
  const from = address === undefined ? 'anyone' : sourceOf(address.right)
  const admins = from === 'admins' ? nftOperandNetworks(address?.right) : []
  return { admit: { from, proto: port.protocol, ports: nftOperandPorts(port.right) }, admins }
}

const destinationsOf = (rules: readonly NftExpr[]): readonly string[] =>
  rules.flatMap((expr) =>
    matchesOf(expr).flatMap(({ field, right }) => (field === 'daddr' ? nftOperandNetworks(right) : [])),
  )

const guardedOf = (rules: readonly NftExpr[]): readonly string[] => {
  const first = rules
    .map(([part]) => part)
    .find((part) => jsonField(part, 'match', 'left', 'meta', 'key') === 'iifname')
  return nftOperandStrings(jsonField(first, 'match', 'right'))
}

/** Returns the public interfaces, on which the firewall doesn't trust the source addresses of cluster members. */
const outsideOf = (rules: readonly NftExpr[]): readonly string[] => {
  const forMembers = rules.find((expr) =>
    expr.some((part) =>
      /^@(?:node|srv)/.test(nftOperandStrings(jsonField(part, 'match', 'right')).join(' ')),
    ),
  )
  const nic = forMembers?.find((part) => jsonField(part, 'match', 'left', 'meta', 'key') === 'iifname')
  return nftOperandStrings(jsonField(nic, 'match', 'right'))
}

const admitsProtocol = (rules: readonly NftExpr[], protocol: number): boolean =>
  rules
    .flat()
    .some(
      (part) =>
        jsonField(part, 'match', 'left', 'meta', 'key') === 'l4proto' &&
        nftOperandProtocols(jsonField(part, 'match', 'right')).includes(String(protocol)),
    )

const podTrafficOf = (rules: readonly NftExpr[]): Pick<Ruleset, 'routed' | 'protocols'> => {
  const routed = [...destinationsOf(rules.filter(isAccept))]
  const protocols = (['esp', 'ipip'] as const).filter((name) => admitsProtocol(rules, TUNNEL_PROTOCOLS[name]))
  return { ...(routed.length === 0 ? {} : { routed }), ...(protocols.length === 0 ? {} : { protocols }) }
}

/**
 * Recovers the planned networks from a rule made by `newNetworkRules`. No other rule begins by excluding
 * destinations.
 */
const plannedNetworksOf = (expr: NftExpr): readonly string[] =>
  jsonField(expr[0], 'match', 'op') === '!=' ? destinationsOf([expr.slice(0, 1)]) : []

const localNamesOf = (rules: readonly NftExpr[]): Pick<Ruleset, 'localNames'> =>
  rules.map(normalizeNftRule).includes(normalizeNftRule(LOCAL_NAMES_RULE)) ? { localNames: true } : {}

const membersOf = (table: NftTable, id: string): FirewallMembers => {
  const of = (list: 'nodes' | 'servers'): string[] =>
    MEMBER_SETS.filter((one) => one.list === list).flatMap(({ prefix }) =>
      (table.sets.get(prefix + id) ?? []).flatMap((one) =>
        nftOperandValues(one).filter((value) => typeof value === 'string'),
      ),
    )
  return { nodes: of('nodes'), servers: of('servers') }
}

/** Not every ruleset has a rule that names its node interface, but its ID always depends on it. */
const withNodeInterface = (ruleset: Ruleset, id: string): Ruleset | undefined =>
  [ruleset, ...ruleset.guarded.map((nodeInterface) => ({ ...ruleset, nodeInterface }))].find(
    (one) => generationIdOf(rulesDigest(one)) === id,
  )

/**
 * Reconstructs a ruleset from the nftables rules of the version `id`. Returns null unless the result would
 * generate exactly those rules again.
 */
export const reconstructRuleset = (
  table: NftTable,
  id: string,
): (RuleForm & { readonly ruleset: Ruleset }) | null => {
  const all = table.rules.get(generationChainName(id)) ?? []
  const rules = all.filter((expr) => plannedNetworksOf(expr).length === 0)
  const plannedNetworks = all.flatMap(plannedNetworksOf)
  const found = rules
    .filter((expr) => !isForPods(expr))
    .map(parseAdmitRule)
    .filter((one) => one !== null)
  const outside = [...outsideOf(rules)]
  const read = canonicalRuleset({
    guarded: [...guardedOf(rules)],
    ...membersOf(table, id),
    admins: found.flatMap(({ admins }) => admins),
    admit: found.map(({ admit }) => admit),
    overlay: [...destinationsOf(rules.filter((expr) => !isAccept(expr)))],
    ...podTrafficOf(rules),
    ...localNamesOf(rules),
    ...(plannedNetworks.length === 0 ? {} : { plannedNetworks }),
    ...(outside.length === 0 ? {} : { outside }),
    ...(admitsProtocol(rules, VRRP_PROTOCOL) ? { vrrp: true } : {}),
  })
  const ruleset = withNodeInterface(read, id)
  if (ruleset === undefined) return null
  const actual = all.map(normalizeNftRule).join()
  const forms: readonly RuleForm[] = ruleset.nodeInterface === undefined ? [{}, { isLegacy: true }] : [{}]
  const form = forms.find(
    (one) => buildNftChainRules(ruleset, id, one).map(normalizeNftRule).join() === actual,
  )
  return form === undefined ? null : { ...form, ruleset }
}
