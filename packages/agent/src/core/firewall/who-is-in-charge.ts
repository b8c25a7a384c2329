import { FIREWALL, type Json } from '@drover/protocol'
import { fieldOf, listOf } from './normal.ts'

/** An nftables base chain that filters inbound traffic and doesn't belong to Drover. */
export type ForeignChain = {
  readonly family: string
  readonly table: string
  readonly name: string
  readonly policy: string
}

const FAMILIES: readonly unknown[] = ['ip', 'ip6', 'inet']
const HOOKS: readonly unknown[] = ['input', 'prerouting']
const textOf = (value: Json | undefined): string => (typeof value === 'string' ? value : '')

const objectsOf = (text: string): readonly Json[] => {
  try {
    return listOf(fieldOf(JSON.parse(text) as Json, 'nftables'))
  } catch {
    return []
  }
}

/** Parses the input and prerouting base chains from `nft -j list chains` output, excluding Drover's own. */
export const foreignChains = (text: string): readonly ForeignChain[] =>
  objectsOf(text).flatMap((object) => {
    const chain = fieldOf(object, 'chain')
    const [family, table] = [textOf(fieldOf(chain, 'family')), textOf(fieldOf(chain, 'table'))]
    if (
      !FAMILIES.includes(family) ||
      !HOOKS.includes(fieldOf(chain, 'hook')) ||
      `${family} ${table}` === FIREWALL.table
    )
      return []
    return [{ family, table, name: textOf(fieldOf(chain, 'name')), policy: textOf(fieldOf(chain, 'policy')) }]
  })

const NO_CONDITION = ['counter', 'comment', 'drop', 'reject', 'log', 'limit']

/** Returns true if `nft -j list chain` output contains an unconditional drop or reject rule. */
export const dropsAll = (text: string): boolean =>
  objectsOf(text).some((object) => {
    const expr = listOf(fieldOf(object, 'rule', 'expr'))
    const kinds = expr.flatMap((part) => (typeof part === 'object' && part !== null ? Object.keys(part) : []))
    return (
      kinds.some((kind) => kind === 'drop' || kind === 'reject') &&
      kinds.every((kind) => NO_CONDITION.includes(kind))
    )
  })

/**
 * Returns the first line of `iptables-save` output that makes INPUT or PREROUTING drop all traffic, or null.
 */
export const droppingLine = (text: string): string | null =>
  text
    .split('\n')
    .find(
      (line) =>
        /^:(?:INPUT|PREROUTING) (?:DROP|REJECT)\b/.test(line) ||
        /^-A (?:INPUT|PREROUTING) -j (?:DROP|REJECT)\b/.test(line),
    ) ?? null

/** Returns true if the contents of /etc/ufw/ufw.conf include `ENABLED=yes`. */
export const ufwIsOn = (text: string): boolean => /^\s*ENABLED\s*=\s*["']?yes["']?\s*$/im.test(text)
