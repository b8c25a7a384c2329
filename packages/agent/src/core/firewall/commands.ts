import { canonicalRuleset, type FirewallMembers, type Ruleset, rulesDigest } from '@drover/protocol'
import {
  generationChainName,
  memberSetElements,
  generationIdOf,
  createGenerationCommands,
  MEMBER_SETS,
} from './generation.ts'
import {
  nftAdd,
  ARMED_SET,
  nftChain,
  nftBaseChain,
  BASE_CHAIN,
  nftElement,
  nftFlush,
  nftGoto,
  nftMatch,
  nftMeta,
  type NftCommand,
  nftDelete,
  nftRule,
  nftSet,
  NFT_TABLE,
} from './nft.ts'

const armedSet = nftSet(ARMED_SET, { type: 'nf_proto', flags: ['timeout'] })

/** The nft expression that jumps to a rule generation until the elements of the `armed` set time out. */
export const trialGotoExpr = (id: string) => [
  nftMatch(nftMeta('nfproto'), `@${ARMED_SET}`),
  nftGoto(generationChainName(id)),
]

/** Commands that delete Drover's nftables table, whether or not it exists. */
export const dropTableCommands: readonly NftCommand[] = [nftAdd(NFT_TABLE), nftDelete(NFT_TABLE)]

/** The first half of staging a ruleset: creates the new rule generation without sending traffic to it. */
export const prepareGenerationCommands = (ruleset: Ruleset): readonly NftCommand[] => [
  nftAdd(NFT_TABLE),
  ...createGenerationCommands(canonicalRuleset(ruleset)),
]

/**
 * The second half of staging, in the same transaction: sends new connections through the new generation for
 * `windowMs`. The kernel then falls back to the previous generation, or to no filtering if there is none.
 */
export const startTrialCommands = (
  rules: string,
  active: string | null,
  windowMs: number,
): readonly NftCommand[] => {
  const timeout = Math.ceil(windowMs / 1000)
  return [
    nftAdd(armedSet),
    nftFlush(nftSet(ARMED_SET)),
    nftAdd(nftBaseChain),
    nftFlush(nftChain(BASE_CHAIN.name)),
    nftAdd(nftRule(BASE_CHAIN.name, trialGotoExpr(generationIdOf(rules)))),
    ...(active === null
      ? []
      : [nftAdd(nftRule(BASE_CHAIN.name, [nftGoto(generationChainName(generationIdOf(active)))]))]),
    nftAdd(
      nftElement(
        ARMED_SET,
        ['ipv4', 'ipv6'].map((val) => ({ elem: { val, timeout } })),
      ),
    ),
  ]
}

const dropGeneration = (id: string): readonly NftCommand[] => [
  nftFlush(nftChain(generationChainName(id))),
  nftDelete(nftChain(generationChainName(id))),
  ...MEMBER_SETS.map(({ prefix }) => nftDelete(nftSet(prefix + id))),
]

/** Makes a rule generation permanent and deletes the others. */
export const commitGenerationCommands = (rules: string, others: readonly string[]): readonly NftCommand[] => [
  nftFlush(nftChain(BASE_CHAIN.name)),
  nftAdd(nftRule(BASE_CHAIN.name, [nftGoto(generationChainName(generationIdOf(rules)))])),
  nftFlush(nftSet(ARMED_SET)),
  ...others.flatMap(dropGeneration),
]

/**
 * Replaces the entire table with the given ruleset in one transaction. Used at boot and after another tool
 * has flushed the rules.
 */
export const replaceTableCommands = (ruleset: Ruleset): readonly NftCommand[] => {
  const id = generationIdOf(rulesDigest(ruleset))
  return [
    ...dropTableCommands,
    nftAdd(NFT_TABLE),
    nftAdd(armedSet),
    ...createGenerationCommands(canonicalRuleset(ruleset)),
    nftAdd(nftBaseChain),
    nftAdd(nftRule(BASE_CHAIN.name, [nftGoto(generationChainName(id))])),
  ]
}

/**
 * Returns the set element changes that turn the current members into the desired ones, or nothing if they are
 * equal. Both inputs must be canonical.
 */
export const updateMembersCommands = (
  rules: string,
  from: FirewallMembers,
  to: FirewallMembers,
): readonly NftCommand[] => {
  const id = generationIdOf(rules)
  return MEMBER_SETS.flatMap((of) => {
    const [current, wanted] = [memberSetElements(from, of), memberSetElements(to, of)]
    const [old, next] = [new Set(current), new Set(wanted)]
    const added = wanted.filter((one) => !old.has(one))
    const removed = current.filter((one) => !next.has(one))
    const name = of.prefix + id
    return [
      ...(added.length === 0 ? [] : [nftAdd(nftElement(name, added))]),
      ...(removed.length === 0 ? [] : [nftDelete(nftElement(name, removed))]),
    ]
  })
}
