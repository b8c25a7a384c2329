import { canonicalRuleset, type FirewallMembers, type Ruleset, rulesDigest } from '@drover/protocol'
import {
  generationChainName,
  memberSetElements,
  generationIdOf,
  createGenerationCommands,
  MEMBER_SETS,
  type RuleForm,
} from './generation.ts'
import {
  nftAdd,
  TRIAL_TIMER_SET,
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

const armedSet = nftSet(TRIAL_TIMER_SET, { type: 'nf_proto', flags: ['timeout'] })

/**
 * Returns the nft expression that sends packets to new firewall rules during their trial period. The trial
 * ends when the elements of the `armed` set time out, because the expression then stops matching.
 */
export const gotoTrialRulesExpr = (id: string) => [
  nftMatch(nftMeta('nfproto'), `@${TRIAL_TIMER_SET}`),
  nftGoto(generationChainName(id)),
]

/** Commands that delete Drover's nftables table, whether or not it exists. */
export const dropTableCommands: readonly NftCommand[] = [nftAdd(NFT_TABLE), nftDelete(NFT_TABLE)]

/**
 * Returns the commands that create the chain and sets for a new version of the firewall rules, without
 * sending traffic to them yet.
 */
export const prepareGenerationCommands = (ruleset: Ruleset): readonly NftCommand[] => [
  nftAdd(NFT_TABLE),
  ...createGenerationCommands(canonicalRuleset(ruleset)),
]

/**
 * Returns the commands that send new connections through the new firewall rules for `windowMs`. The kernel
 * then falls back to the previous rules, or to no filtering if there were none. Run these in the same
 * transaction as the commands that create the new rules.
 */
export const startTrialCommands = (
  rules: string,
  active: string | null,
  windowMs: number,
): readonly NftCommand[] => {
  const timeout = Math.ceil(windowMs / 1000)
  return [
    nftAdd(armedSet),
    nftFlush(nftSet(TRIAL_TIMER_SET)),
    nftAdd(nftBaseChain),
    nftFlush(nftChain(BASE_CHAIN.name)),
    nftAdd(nftRule(BASE_CHAIN.name, gotoTrialRulesExpr(generationIdOf(rules)))),
    ...(active === null
      ? []
      : [nftAdd(nftRule(BASE_CHAIN.name, [nftGoto(generationChainName(generationIdOf(active)))]))]),
    nftAdd(
      nftElement(
        TRIAL_TIMER_SET,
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

/** Returns the commands that make one version of the firewall rules permanent and delete the `others`. */
export const commitGenerationCommands = (rules: string, others: readonly string[]): readonly NftCommand[] => [
  nftFlush(nftChain(BASE_CHAIN.name)),
  nftAdd(nftRule(BASE_CHAIN.name, [nftGoto(generationChainName(generationIdOf(rules)))])),
  nftFlush(nftSet(TRIAL_TIMER_SET)),
  ...others.flatMap(dropGeneration),
]

/**
 * Replaces the entire table with the given ruleset in one transaction. Used at boot and after another tool
 * has flushed the rules.
 */
export const replaceTableCommands = (ruleset: Ruleset, form?: RuleForm): readonly NftCommand[] => {
  const id = generationIdOf(rulesDigest(ruleset))
  return [
    ...dropTableCommands,
    nftAdd(NFT_TABLE),
    nftAdd(armedSet),
    ...createGenerationCommands(canonicalRuleset(ruleset), form),
    nftAdd(nftBaseChain),
    nftAdd(nftRule(BASE_CHAIN.name, [nftGoto(generationChainName(id))])),
  ]
}

/**
 * Returns the commands that update the nftables sets of cluster member addresses from `from` to `to`, or none
 * if those are equal. Both inputs must be in canonical form.
 */
export const updateMembersCommands = (
  rules: string,
  from: FirewallMembers,
  to: FirewallMembers,
): readonly NftCommand[] => {
  const id = generationIdOf(rules)
  return MEMBER_SETS.flatMap((of) => {
    const current = memberSetElements(from, of)
    const wanted = memberSetElements(to, of)
    const old = new Set(current)
    const next = new Set(wanted)
    const added = wanted.filter((one) => !old.has(one))
    const removed = current.filter((one) => !next.has(one))
    const name = of.prefix + id
    return [
      ...(added.length === 0 ? [] : [nftAdd(nftElement(name, added))]),
      ...(removed.length === 0 ? [] : [nftDelete(nftElement(name, removed))]),
    ]
  })
}
