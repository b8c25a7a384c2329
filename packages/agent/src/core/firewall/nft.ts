import type { Json } from '@drover/protocol'

/** The expression list of one nftables rule, in libnftables-json(5) format. */
export type Expr = readonly Json[]
/** One command of an nftables transaction, in libnftables-json(5) format. */
export type NftCommand = Json

/** The fields that identify Drover's table in every command. */
const AT = { family: 'inet', table: 'drover' } as const
/** Drover's table as an nftables JSON object. */
export const TABLE = { table: { family: 'inet', name: 'drover' } } as const

/**
 * The base chain. It runs after conntrack (priority -200) and before the DNAT of kube-proxy and the CNI
 * (-100).
 */
export const EDGE = {
  name: 'edge',
  type: 'filter',
  hook: 'prerouting',
  prio: -110,
  policy: 'accept',
} as const
/** The name of the set whose elements time out. Staged rules apply only while the set has elements. */
export const ARMED = 'armed'

export const add = (object: Json): NftCommand => ({ add: object })
export const flush = (object: Json): NftCommand => ({ flush: object })
export const remove = (object: Json): NftCommand => ({ delete: object })

export const chain = (name: string): Json => ({ chain: { ...AT, name } })
/** The base chain's definition, including its hook. */
export const edgeChain: Json = { chain: { ...AT, ...EDGE } }
export const set = (name: string, more: Readonly<Record<string, Json>> = {}): Json => ({
  set: { ...AT, name, ...more },
})
export const element = (name: string, elem: readonly Json[]): Json => ({ element: { ...AT, name, elem } })
/** A rule to append to the named chain. */
export const rule = (name: string, expr: Expr): Json => ({ rule: { ...AT, chain: name, expr } })

export const match = (left: Json, right: Json, op = '=='): Json => ({ match: { op, left, right } })
/** Refers to a field of a packet header. */
export const field = (protocol: string, name: string): Json => ({ payload: { protocol, field: name } })
/** Refers to packet metadata, such as the input interface. */
export const meta = (key: string): Json => ({ meta: { key } })
/** Returns a single value unchanged, and several values as an anonymous set. */
export const oneOrSet = (values: readonly Json[]): Json => {
  const [first, ...more] = values
  return first !== undefined && more.length === 0 ? first : { set: values }
}

export const ACCEPT: Json = { accept: null }
/** Counts the packet and drops it. */
export const DROP: Expr = [{ counter: null }, { drop: null }]
/** Jumps to another chain without returning. */
export const goTo = (target: string): Json => ({ goto: { target } })

/** Serializes commands as one transaction for `nft -j -f`. */
export const transaction = (commands: readonly NftCommand[]): string =>
  `${JSON.stringify({ nftables: commands })}\n`
