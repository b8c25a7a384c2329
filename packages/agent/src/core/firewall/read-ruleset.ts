import {
  type Admit,
  canonicalRuleset,
  type Json,
  type Members,
  type Ruleset,
  rulesDigest,
  type Source,
} from '@drover/protocol'
import { chainOf, generationOf, MEMBER_SETS, rulesOf, VRRP } from './generation.ts'
import type { Expr } from './nft.ts'
import { fieldOf, networksIn, normalRule, portsIn, valuesOf, wordsIn } from './normal.ts'
import type { Table } from './table.ts'

type Match = { readonly field: string; readonly protocol: string; readonly right: Json | undefined }

const matchesOf = (expr: Expr): readonly Match[] =>
  expr.flatMap((part) => {
    const left = fieldOf(part, 'match', 'left', 'payload')
    const [name, protocol] = [fieldOf(left, 'field'), fieldOf(left, 'protocol')]
    return typeof name === 'string' && typeof protocol === 'string'
      ? [{ field: name, protocol, right: fieldOf(part, 'match', 'right') }]
      : []
  })

const sourceOf = (right: Json | undefined): Source => {
  if (typeof right === 'string' && right.startsWith('@node')) return 'nodes'
  return typeof right === 'string' && right.startsWith('@srv') ? 'servers' : 'admins'
}

type Found = { readonly admit: Admit; readonly admins: readonly string[] }

const isAccept = (expr: Expr): boolean => fieldOf(expr.at(-1), 'accept') !== undefined

/** Parses an nft rule that opens ports. Returns null for any other rule. */
const admitOf = (expr: Expr): Found | null => {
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
  const admins = from === 'admins' ? networksIn(address?.right) : []
  return { admit: { from, proto: port.protocol, ports: portsIn(port.right) }, admins }
}

const overlayOf = (rules: readonly Expr[]): readonly string[] =>
  rules.flatMap((expr) =>
    matchesOf(expr).flatMap(({ field, right }) => (field === 'daddr' ? networksIn(right) : [])),
  )

const guardedOf = (rules: readonly Expr[]): readonly string[] => {
  const first = rules
    .map(([part]) => part)
    .find((part) => fieldOf(part, 'match', 'left', 'meta', 'key') === 'iifname')
  return wordsIn(fieldOf(first, 'match', 'right'))
}

/** Returns the interfaces that the rules for cluster members exclude. */
const outsideOf = (rules: readonly Expr[]): readonly string[] => {
  const forMembers = rules.find((expr) =>
    expr.some((part) => /^@(?:node|srv)/.test(wordsIn(fieldOf(part, 'match', 'right')).join(' '))),
  )
  const nic = forMembers?.find((part) => fieldOf(part, 'match', 'left', 'meta', 'key') === 'iifname')
  return wordsIn(fieldOf(nic, 'match', 'right'))
}

const admitsVrrp = (expr: Expr): boolean =>
  expr.some(
    (part) =>
      fieldOf(part, 'match', 'left', 'meta', 'key') === 'l4proto' &&
      wordsIn(fieldOf(part, 'match', 'right')).includes(String(VRRP)),
  )

const membersOf = (table: Table, id: string): Members => {
  const of = (list: 'nodes' | 'servers'): string[] =>
    MEMBER_SETS.filter((one) => one.list === list).flatMap(({ prefix }) =>
      (table.sets.get(prefix + id) ?? []).flatMap((one) =>
        valuesOf(one).filter((value) => typeof value === 'string'),
      ),
    )
  return { nodes: of('nodes'), servers: of('servers') }
}

/**
 * Reconstructs the ruleset behind a generation from its nft rules. Returns null unless that ruleset would
 * generate exactly the same rules.
 */
export const readRuleset = (table: Table, id: string): Ruleset | null => {
  const rules = table.rules.get(chainOf(id)) ?? []
  const found = rules.map(admitOf).filter((one) => one !== null)
  const outside = [...outsideOf(rules)]
  const ruleset = canonicalRuleset({
    guarded: [...guardedOf(rules)],
    ...membersOf(table, id),
    admins: found.flatMap(({ admins }) => admins),
    admit: found.map(({ admit }) => admit),
    overlay: [...overlayOf(rules)],
    ...(outside.length === 0 ? {} : { outside }),
    ...(rules.some(admitsVrrp) ? { vrrp: true } : {}),
  })
  const wanted = rulesOf(ruleset, id).map(normalRule)
  const isExact =
    wanted.length === rules.length && rules.every((expr, index) => normalRule(expr) === wanted[index])
  return isExact && generationOf(rulesDigest(ruleset)) === id ? ruleset : null
}
