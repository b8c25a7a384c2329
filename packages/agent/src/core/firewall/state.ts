import { type RulesetDigests, rulesetDigests, type Ruleset } from '@drover/protocol'
import { gotoTrialRulesExpr } from './commands.ts'
import { generationChainName, type RuleForm } from './generation.ts'
import { TRIAL_TIMER_SET, BASE_CHAIN, type NftExpr, nftGoto } from './nft.ts'
import { jsonField, normalizeNftRule } from './normalize-rule.ts'
import { reconstructRuleset } from './read-ruleset.ts'
import type { NftTable } from './table.ts'

/**
 * One version (generation) of the firewall rules that is loaded in the kernel. `ruleset` is null if the rules
 * were modified outside Drover.
 */
export type LoadedGeneration = RuleForm & {
  readonly digests: RulesetDigests
  readonly ruleset: Ruleset | null
}

export type FirewallState = {
  readonly active: LoadedGeneration | null
  /** The new rules that are on trial. Null once the trial has timed out, even if they are still in the table. */
  readonly staged: LoadedGeneration | null
  /** True if a firewall trial has timed out and its unused rules are still in the table. */
  readonly expired: boolean
  /** The IDs of all versions of the rules in the table, whether in use or not. */
  readonly generations: readonly string[]
}

/** The state when Drover's nftables table doesn't exist. */
export const EMPTY_FIREWALL_STATE: FirewallState = {
  active: null,
  staged: null,
  expired: false,
  generations: [],
}

/** Placeholder digests that match no ruleset, used for rules modified outside Drover. */
const MODIFIED_DIGESTS: RulesetDigests = { rules: '0'.repeat(64), members: '0'.repeat(64) }

const GENERATION_CHAIN_PREFIX = generationChainName('')

const loadedGeneration = (table: NftTable, id: string): LoadedGeneration => {
  const read = reconstructRuleset(table, id)
  return read === null
    ? { digests: MODIFIED_DIGESTS, ruleset: null }
    : { ...read, digests: rulesetDigests(read.ruleset) }
}

const targetOf = (expr: NftExpr | undefined): string | null => {
  const target = expr === undefined ? undefined : jsonField(expr.at(-1), 'goto', 'target')
  return typeof target === 'string' && target.startsWith(GENERATION_CHAIN_PREFIX)
    ? target.slice(GENERATION_CHAIN_PREFIX.length)
    : null
}

const hasExpectedBaseChain = (table: NftTable): boolean =>
  Object.entries(BASE_CHAIN).every(
    ([key, value]) => jsonField(table.chains.get(BASE_CHAIN.name), key) === value,
  )

type Dispatch = { readonly staged: string | null; readonly active: string | null; readonly isIntact: boolean }

const dispatchOf = (rules: readonly NftExpr[]): Dispatch => {
  const first = rules[0]
  const id = targetOf(first)
  const isArmed =
    id !== null && first !== undefined && normalizeNftRule(first) === normalizeNftRule(gotoTrialRulesExpr(id))
  const staged = isArmed ? id : null
  const rest = isArmed ? rules.slice(1) : rules
  const active = targetOf(rest[0])
  const plain =
    active === null
      ? rest.length === 0
      : rest.length === 1 &&
        rest[0] !== undefined &&
        normalizeNftRule(rest[0]) === normalizeNftRule([nftGoto(generationChainName(active))])
  return { staged, active, isIntact: plain && (staged !== null || active !== null) }
}

/**
 * Reads from Drover's nftables table which firewall rules are active and which are on trial. Anything
 * unexpected counts as modified outside Drover.
 */
export const firewallStateOf = (table: NftTable): FirewallState => {
  const generations = [...table.chains.keys()]
    .filter((name) => name.startsWith(GENERATION_CHAIN_PREFIX))
    .map((name) => name.slice(GENERATION_CHAIN_PREFIX.length))
  if (!table.chains.has(BASE_CHAIN.name)) return { ...EMPTY_FIREWALL_STATE, generations }
  const { staged, active, isIntact } = dispatchOf(table.rules.get(BASE_CHAIN.name) ?? [])
  if (!hasExpectedBaseChain(table) || !isIntact)
    return { active: { digests: MODIFIED_DIGESTS, ruleset: null }, staged: null, expired: false, generations }
  const isArmed = (table.sets.get(TRIAL_TIMER_SET) ?? []).length > 0
  return {
    active: active === null ? null : loadedGeneration(table, active),
    staged: staged !== null && isArmed ? loadedGeneration(table, staged) : null,
    expired: staged !== null && !isArmed,
    generations,
  }
}

/** Returns the rulesets that apply on a host: the saved one and the one on trial, if present. */
export const effectiveRulesets = ({ staged }: FirewallState, saved: Ruleset | null): readonly Ruleset[] =>
  [saved, staged?.ruleset ?? null].filter((ruleset) => ruleset !== null)
