import { canonicalRuleset, type Members, type Ruleset, rulesDigest } from '@drover/protocol'
import { chainOf, elementsOf, generationOf, makeGeneration, MEMBER_SETS } from './generation.ts'
import {
  add,
  ARMED,
  chain,
  edgeChain,
  EDGE,
  element,
  flush,
  goTo,
  match,
  meta,
  type NftCommand,
  remove,
  rule,
  set,
  TABLE,
} from './nft.ts'

const armedSet = set(ARMED, { type: 'nf_proto', flags: ['timeout'] })

/** The nft expression that jumps to a rule generation until the elements of the `armed` set time out. */
export const armedGoto = (id: string) => [match(meta('nfproto'), `@${ARMED}`), goTo(chainOf(id))]

/** Commands that delete Drover's nftables table, whether or not it exists. */
export const dropTable: readonly NftCommand[] = [add(TABLE), remove(TABLE)]

/** The first half of staging a ruleset: creates the new rule generation without sending traffic to it. */
export const prepare = (ruleset: Ruleset): readonly NftCommand[] => [
  add(TABLE),
  ...makeGeneration(canonicalRuleset(ruleset)),
]

/**
 * The second half of staging, in the same transaction: sends new connections through the new generation for
 * `windowMs`. The kernel then falls back to the previous generation, or to no filtering if there is none.
 */
export const arm = (rules: string, active: string | null, windowMs: number): readonly NftCommand[] => {
  const timeout = Math.ceil(windowMs / 1000)
  return [
    add(armedSet),
    flush(set(ARMED)),
    add(edgeChain),
    flush(chain(EDGE.name)),
    add(rule(EDGE.name, armedGoto(generationOf(rules)))),
    ...(active === null ? [] : [add(rule(EDGE.name, [goTo(chainOf(generationOf(active)))]))]),
    add(
      element(
        ARMED,
        ['ipv4', 'ipv6'].map((val) => ({ elem: { val, timeout } })),
      ),
    ),
  ]
}

const dropGeneration = (id: string): readonly NftCommand[] => [
  flush(chain(chainOf(id))),
  remove(chain(chainOf(id))),
  ...MEMBER_SETS.map(({ prefix }) => remove(set(prefix + id))),
]

/** Makes a rule generation permanent and deletes the others. */
export const keep = (rules: string, others: readonly string[]): readonly NftCommand[] => [
  flush(chain(EDGE.name)),
  add(rule(EDGE.name, [goTo(chainOf(generationOf(rules)))])),
  flush(set(ARMED)),
  ...others.flatMap(dropGeneration),
]

/**
 * Replaces the entire table with the given ruleset in one transaction. Used at boot and after another tool
 * has flushed the rules.
 */
export const whole = (ruleset: Ruleset): readonly NftCommand[] => {
  const id = generationOf(rulesDigest(ruleset))
  return [
    ...dropTable,
    add(TABLE),
    add(armedSet),
    ...makeGeneration(canonicalRuleset(ruleset)),
    add(edgeChain),
    add(rule(EDGE.name, [goTo(chainOf(id))])),
  ]
}

/**
 * Returns the set element changes that turn the current members into the desired ones, or nothing if they are
 * equal. Both inputs must be canonical.
 */
export const changeMembers = (rules: string, from: Members, to: Members): readonly NftCommand[] => {
  const id = generationOf(rules)
  return MEMBER_SETS.flatMap((of) => {
    const [had, wanted] = [elementsOf(from, of), elementsOf(to, of)]
    const [old, next] = [new Set(had), new Set(wanted)]
    const added = wanted.filter((one) => !old.has(one))
    const gone = had.filter((one) => !next.has(one))
    const name = of.prefix + id
    return [
      ...(added.length === 0 ? [] : [add(element(name, added))]),
      ...(gone.length === 0 ? [] : [remove(element(name, gone))]),
    ]
  })
}
