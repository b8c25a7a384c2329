import { type Digests, digestsOf, type Ruleset } from '@drover/protocol'
import { armedGoto } from './commands.ts'
import { chainOf } from './generation.ts'
import { ARMED, EDGE, type Expr, goTo } from './nft.ts'
import { fieldOf, normalRule } from './normal.ts'
import { readRuleset } from './read-ruleset.ts'
import type { Table } from './table.ts'

/**
 * A rule generation that is loaded in the kernel. `ruleset` is null if the rules were modified outside
 * Drover.
 */
export type Held = { readonly digests: Digests; readonly ruleset: Ruleset | null }

/** The current state of Drover's nftables table. */
export type FirewallState = {
  readonly active: Held | null
  /**
   * The generation on trial. Null once the kernel timer has expired, although its rules may still be in the
   * table.
   */
  readonly staged: Held | null
  /** True if an expired trial left its rules in the table. */
  readonly expired: boolean
  /** The IDs of all generations in the table, whether in use or not. */
  readonly generations: readonly string[]
}

/** The state when Drover's nftables table doesn't exist. */
export const NO_TABLE: FirewallState = { active: null, staged: null, expired: false, generations: [] }

/** Placeholder digests that match no ruleset, used for rules modified outside Drover. */
const CHANGED: Digests = { rules: '0'.repeat(64), members: '0'.repeat(64) }

const PREFIX = chainOf('')

const heldOf = (table: Table, id: string): Held => {
  const ruleset = readRuleset(table, id)
  return { digests: ruleset === null ? CHANGED : digestsOf(ruleset), ruleset }
}

const targetOf = (expr: Expr | undefined): string | null => {
  const target = expr === undefined ? undefined : fieldOf(expr.at(-1), 'goto', 'target')
  return typeof target === 'string' && target.startsWith(PREFIX) ? target.slice(PREFIX.length) : null
}

const isEdge = (table: Table): boolean =>
  Object.entries(EDGE).every(([key, value]) => fieldOf(table.chains.get(EDGE.name), key) === value)

type Dispatch = { readonly staged: string | null; readonly active: string | null; readonly whole: boolean }

const dispatchOf = (rules: readonly Expr[]): Dispatch => {
  const first = rules[0]
  const id = targetOf(first)
  const isArmed = id !== null && first !== undefined && normalRule(first) === normalRule(armedGoto(id))
  const staged = isArmed ? id : null
  const rest = isArmed ? rules.slice(1) : rules
  const active = targetOf(rest[0])
  const plain =
    active === null
      ? rest.length === 0
      : rest.length === 1 &&
        rest[0] !== undefined &&
        normalRule(rest[0]) === normalRule([goTo(chainOf(active))])
  return { staged, active, whole: plain && (staged !== null || active !== null) }
}

/**
 * Determines which rule generations are active and staged. Anything unexpected counts as modified outside
 * Drover.
 */
export const stateOf = (table: Table): FirewallState => {
  const generations = [...table.chains.keys()]
    .filter((name) => name.startsWith(PREFIX))
    .map((name) => name.slice(PREFIX.length))
  if (!table.chains.has(EDGE.name)) return { ...NO_TABLE, generations }
  const { staged, active, whole } = dispatchOf(table.rules.get(EDGE.name) ?? [])
  if (!isEdge(table) || !whole)
    return { active: { digests: CHANGED, ruleset: null }, staged: null, expired: false, generations }
  const isArmed = (table.sets.get(ARMED) ?? []).length > 0
  return {
    active: active === null ? null : heldOf(table, active),
    staged: staged !== null && isArmed ? heldOf(table, staged) : null,
    expired: staged !== null && !isArmed,
    generations,
  }
}

/** Returns the rulesets that apply on a host: the saved one and the one on trial, if present. */
export const rulesetsIn = ({ staged }: FirewallState, kept: Ruleset | null): readonly Ruleset[] =>
  [kept, staged?.ruleset ?? null].filter((ruleset) => ruleset !== null)
