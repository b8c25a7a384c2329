import { existsSync, readFileSync } from 'node:fs'
import type { Json } from '@drover/protocol'
import type { FakeHostState, SimNftTable } from './host-state.ts'

type Named = { readonly name: string; readonly chain?: string; readonly expr?: Json; readonly elem?: Json[] }
type Objects = Readonly<Partial<Record<'table' | 'chain' | 'set' | 'element' | 'rule', Named>>>

const fail = (why: string): never => {
  throw new Error(why)
}
const required = <T>(value: T | undefined): T => value ?? fail('No such file or directory')
const isUsed = (table: SimNftTable, text: string): boolean =>
  table.rules.some(({ expr }) => JSON.stringify(expr).includes(text))

const addRule = (table: SimNftTable, rule: Named): void => {
  const { chain = '', expr = [] } = rule
  const text = JSON.stringify(expr)
  required(table.chains[chain])
  for (const [, name = ''] of text.matchAll(/"@(\w+)"/g)) required(table.sets[name])
  for (const [, name = ''] of text.matchAll(/"target":"(\w+)"/g)) required(table.chains[name])
  table.rules.push({ chain, expr })
}

const addElements = (table: SimNftTable, { name, elem = [] }: Named): void => {
  const target = required(table.sets[name])
  const known = new Set(target.elem.map((one) => JSON.stringify(one)))
  target.elem = [...target.elem, ...elem.filter((one) => !known.has(JSON.stringify(one)))]
}

const addTo = (table: SimNftTable, { chain, set, element, rule }: Objects): void => {
  if (chain !== undefined) table.chains[chain.name] ??= chain as Json
  if (set !== undefined) table.sets[set.name] ??= { set: set as Json, elem: [] }
  if (element !== undefined) addElements(table, element)
  if (rule !== undefined) addRule(table, rule)
}

const flushOf = (table: SimNftTable, { chain, set }: Objects): void => {
  if (chain !== undefined) {
    required(table.chains[chain.name])
    table.rules = table.rules.filter((rule) => rule.chain !== chain.name)
  }
  if (set !== undefined) required(table.sets[set.name]).elem = []
}

const deleteFrom = (table: SimNftTable, { chain, set, element }: Objects): void => {
  if (chain !== undefined) {
    required(table.chains[chain.name])
    if (isUsed(table, `"target":"${chain.name}"`) || table.rules.some((rule) => rule.chain === chain.name))
      fail('Device or resource busy')
    delete table.chains[chain.name]
  }
  if (set !== undefined) {
    required(table.sets[set.name])
    if (isUsed(table, `"@${set.name}"`)) fail('Device or resource busy')
    delete table.sets[set.name]
  }
  if (element !== undefined) {
    const target = required(table.sets[element.name])
    for (const one of element.elem ?? []) {
      if (!target.elem.includes(one)) fail('No such file or directory')
      target.elem = target.elem.filter((old) => old !== one)
    }
  }
}

type Command = { readonly add?: Objects; readonly flush?: Objects; readonly delete?: Objects }

const changeTable = (
  table: SimNftTable,
  { add = {}, flush = {}, delete: deletions = {} }: Command,
): SimNftTable => {
  addTo(table, add)
  flushOf(table, flush)
  deleteFrom(table, deletions)
  return table
}

const step = (table: SimNftTable | null, command: Command): SimNftTable | null => {
  if (command.add?.table !== undefined) return table ?? { chains: {}, sets: {}, rules: [] }
  if (table === null) return fail('No such file or directory')
  return command.delete?.table === undefined ? changeTable(table, command) : null
}

/**
 * Simulates `nft -j -f FILE`, which applies all commands or none. Returns nft's error text, or an empty
 * string on success.
 */
export const loadSimNft = (root: string, state: FakeHostState, path: string): string => {
  if (!existsSync(`${root}${path}`)) return `Error: Could not open file "${path}"`
  const { nftables } = JSON.parse(readFileSync(`${root}${path}`, 'utf8')) as { nftables: Command[] }
  try {
    state.nft = nftables.reduce<SimNftTable | null>(step, structuredClone(state.nft))
    return ''
  } catch (error) {
    return `Error: Could not process rule: ${(error as Error).message}`
  }
}

/** Simulates `nft -j list …` for Drover's table, or for the foreign chains that the test configured. */
export const listSimNft = (state: FakeHostState, args: readonly string[]): string | null => {
  if (args[2] !== 'table')
    return JSON.stringify({ nftables: args[2] === 'chains' ? state.foreignChains : [] })
  if (state.nft === null) return null
  const { chains, sets, rules } = state.nft
  const objects = [
    ...Object.values(sets).map(({ set, elem }) => ({ set: { ...(set as Record<string, Json>), elem } })),
    ...Object.values(chains).map((chain) => ({ chain })),
    ...rules.map((rule) => ({ rule })),
  ]
  return JSON.stringify({ nftables: [{ metainfo: {} }, ...objects] })
}

/** Simulates the kernel timeout that deactivates staged rules. */
export const expireStagedRules = (state: FakeHostState): void => {
  const armed = state.nft?.sets['armed']
  if (armed !== undefined) armed.elem = []
}
