import { FIREWALL_LAYOUT, type Json, tryParseJson } from '@drover/protocol'
import { jsonArray, jsonField, jsonString } from './normalize-rule.ts'

/** An nftables base chain that filters inbound traffic and doesn't belong to Drover. */
export type ForeignChain = {
  readonly family: string
  readonly table: string
  readonly name: string
  readonly policy: string
}

const FAMILIES: readonly unknown[] = ['ip', 'ip6', 'inet']
const HOOKS: readonly unknown[] = ['input', 'prerouting']

const objectsOf = (text: string): readonly Json[] =>
  jsonArray(jsonField(tryParseJson(text) as Json, 'nftables'))

/** Parses the input and prerouting base chains from `nft -j list chains` output, excluding Drover's own. */
export const parseForeignChains = (text: string): readonly ForeignChain[] =>
  objectsOf(text).flatMap((object) => {
    const chain = jsonField(object, 'chain')
    const family = jsonString(jsonField(chain, 'family'))
    const table = jsonString(jsonField(chain, 'table'))
    if (
      !FAMILIES.includes(family) ||
      !HOOKS.includes(jsonField(chain, 'hook')) ||
      `${family} ${table}` === FIREWALL_LAYOUT.table
    )
      return []
    return [
      {
        family,
        table,
        name: jsonString(jsonField(chain, 'name')),
        policy: jsonString(jsonField(chain, 'policy')),
      },
    ]
  })

const UNCONDITIONAL_STATEMENTS = ['counter', 'comment', 'drop', 'reject', 'log', 'limit']

/** Returns true if `nft -j list chain` output contains an unconditional drop or reject rule. */
export const chainDropsAll = (text: string): boolean =>
  objectsOf(text).some((object) => {
    const expr = jsonArray(jsonField(object, 'rule', 'expr'))
    const kinds = expr.flatMap((part) => (typeof part === 'object' && part !== null ? Object.keys(part) : []))
    return (
      kinds.some((kind) => kind === 'drop' || kind === 'reject') &&
      kinds.every((kind) => UNCONDITIONAL_STATEMENTS.includes(kind))
    )
  })

/** Returns the first line of `iptables-save` output that makes INPUT or PREROUTING drop all traffic, or null. */
export const findIptablesDropAll = (text: string): string | null =>
  text
    .split('\n')
    .find(
      (line) =>
        /^:(?:INPUT|PREROUTING) (?:DROP|REJECT)\b/.test(line) ||
        /^-A (?:INPUT|PREROUTING) -j (?:DROP|REJECT)\b/.test(line),
    ) ?? null

/** Returns true if the contents of /etc/ufw/ufw.conf include `ENABLED=yes`. */
export const isUfwEnabled = (text: string): boolean => /^\s*ENABLED\s*=\s*["']?yes["']?\s*$/im.test(text)
