import type { Json } from '@drover/protocol'
import type { NftExpr } from './nft.ts'
import { jsonArray, jsonField, jsonString } from './normalize-rule.ts'

/** An nftables table, parsed from the kernel's listing or from a command file. */
export type NftTable = {
  readonly chains: ReadonlyMap<string, Json>
  /** Rules of each chain, in order. */
  readonly rules: ReadonlyMap<string, readonly NftExpr[]>
  /** Elements of each set. */
  readonly sets: ReadonlyMap<string, readonly Json[]>
}

const objectsIn = (text: string): readonly Json[] => {
  const all = jsonArray(jsonField(JSON.parse(text) as Json, 'nftables'))
  return all.map((one) => jsonField(one, 'add') ?? one)
}

/** Parses `nft -j list table` output or a file of `add` commands. Throws SyntaxError on invalid JSON. */
export const parseNftTable = (text: string): NftTable => {
  const chains = new Map<string, Json>()
  const rules = new Map<string, readonly NftExpr[]>()
  const sets = new Map<string, readonly Json[]>()
  for (const object of objectsIn(text)) {
    const [chain, rule, set, element] = ['chain', 'rule', 'set', 'element'].map((kind) =>
      jsonField(object, kind),
    )
    if (chain !== undefined) chains.set(jsonString(jsonField(chain, 'name')), chain)
    if (rule !== undefined) {
      const name = jsonString(jsonField(rule, 'chain'))
      rules.set(name, [...(rules.get(name) ?? []), jsonArray(jsonField(rule, 'expr'))])
    }
    for (const one of [set, element]) {
      if (one === undefined) continue
      const name = jsonString(jsonField(one, 'name'))
      sets.set(name, [...(sets.get(name) ?? []), ...jsonArray(jsonField(one, 'elem'))])
    }
  }
  return { chains, rules, sets }
}
