import { cidrsForRange, type Json, mergeCidrs, mergePorts } from '@drover/protocol'
import type { NftExpr } from './nft.ts'

type JsonObject = { readonly [key: string]: Json }
const isObject = (value: Json | undefined): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** Returns the value at a path in nested JSON objects, or undefined if the path doesn't exist. */
export const jsonField = (value: Json | undefined, ...path: readonly string[]): Json | undefined =>
  path.reduce<Json | undefined>((at, key) => (isObject(at) ? at[key] : undefined), value)

/** Returns the value if it is an array, and an empty array otherwise. */
export const jsonArray = (value: Json | undefined): readonly Json[] =>
  Array.isArray(value) ? (value as readonly Json[]) : []

/** Returns the value if it is a string, and an empty string otherwise. */
export const jsonString = (value: Json | undefined): string => (typeof value === 'string' ? value : '')

const networkOf = (value: Json): readonly string[] => {
  const addr = jsonField(value, 'prefix', 'addr')
  const len = jsonField(value, 'prefix', 'len')
  if (typeof addr === 'string' && typeof len === 'number') return [`${addr}/${String(len)}`]
  const [first, last] = jsonArray(jsonField(value, 'range'))
  if (typeof first === 'string' && typeof last === 'string') return cidrsForRange(first, last)
  return typeof value === 'string' ? [value] : []
}

const isSetReference = (value: Json | undefined): value is string =>
  typeof value === 'string' && value.startsWith('@')

/** Returns the values in the right operand of an nft match, which is a single value or an anonymous set. */
export const nftOperandValues = (right: Json | undefined): readonly Json[] => {
  const members = jsonField(right, 'set')
  if (members !== undefined) return jsonArray(members)
  return right === undefined ? [] : [right]
}

/** Returns the merged CIDRs in the right operand of an nft address match. */
export const nftOperandNetworks = (right: Json | undefined): string[] =>
  mergeCidrs(nftOperandValues(right).flatMap(networkOf))

/** Returns the merged ports in the right operand of an nft port match. */
export const nftOperandPorts = (right: Json | undefined): (number | string)[] =>
  mergePorts(
    nftOperandValues(right).flatMap((value) => {
      const [first, last] = jsonArray(jsonField(value, 'range'))
      if (typeof first === 'number' && typeof last === 'number')
        return [first === last ? first : `${String(first)}-${String(last)}`]
      return typeof value === 'number' ? [value] : []
    }),
  )

/** nft prints protocols by name if the system has a protocol list, and the lists disagree about number 4. */
const PROTOCOL_NUMBERS: ReadonlyMap<string, string> = new Map([
  ['igmp', '2'],
  ['ipencap', '4'],
  ['ipv4', '4'],
  ['ipip', '4'],
  ['esp', '50'],
  ['vrrp', '112'],
])

const operandString = (value: Json): string => (typeof value === 'string' ? value : JSON.stringify(value))

/** Returns the values in the right operand of an nft match as sorted strings. */
export const nftOperandStrings = (right: Json | undefined): string[] => {
  const values = Array.isArray(right) ? (right as readonly Json[]) : nftOperandValues(right)
  return values.map(operandString).toSorted()
}

/** Returns the protocol numbers in the right operand of an nft match. */
export const nftOperandProtocols = (right: Json | undefined): string[] =>
  nftOperandStrings(right).map((name) => PROTOCOL_NUMBERS.get(name) ?? name)

const rightSide = (left: Json | undefined, right: Json | undefined): Json => {
  if (isSetReference(right)) return right
  const name = jsonField(left, 'payload', 'field')
  if (name === 'saddr' || name === 'daddr') return nftOperandNetworks(right)
  if (jsonField(left, 'meta', 'key') === 'l4proto') return nftOperandProtocols(right)
  return name === 'dport' || name === 'sport' ? nftOperandPorts(right) : nftOperandStrings(right)
}

/** Newer nft versions print a single flag without an enclosing array. */
const leftSide = (left: Json | undefined): Json => {
  const flags = jsonField(left, 'fib', 'flags')
  return flags === undefined
    ? (left ?? null)
    : ['fib', jsonField(left, 'fib', 'result') ?? null, Array.isArray(flags) ? flags : [flags]]
}

const normalizeStatement = (part: Json): Json => {
  const matched = jsonField(part, 'match')
  if (matched !== undefined) {
    const left = jsonField(matched, 'left')
    const right = jsonField(matched, 'right')
    const op = jsonField(matched, 'op')
    return ['match', leftSide(left), op === 'in' ? '==' : (op ?? null), rightSide(left, right)]
  }
  if (jsonField(part, 'counter') !== undefined) return ['counter']
  const limit = jsonField(part, 'limit')
  return limit === undefined
    ? part
    : ['limit', jsonField(limit, 'rate') ?? null, jsonField(limit, 'per') ?? null]
}

/**
 * Normalizes a rule so that Drover's version can be compared with the kernel's. Counter values are removed,
 * and sets are merged and sorted.
 */
export const normalizeNftRule = (expr: NftExpr): string => JSON.stringify(expr.map(normalizeStatement))
