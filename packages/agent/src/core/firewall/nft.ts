import type { Json } from '@drover/protocol'

/** The expression list of one nftables rule, in libnftables-json(5) format. */
export type NftExpr = readonly Json[]
/** One command of an nftables transaction, in libnftables-json(5) format. */
export type NftCommand = Json

/** The fields that identify Drover's table in every command. */
const IN_TABLE = { family: 'inet', table: 'drover' } as const
export const NFT_TABLE = { table: { family: 'inet', name: 'drover' } } as const

/**
 * The base chain. It runs after conntrack (priority -200) and before the DNAT of kube-proxy and the CNI
 * (-100).
 */
export const BASE_CHAIN = {
  name: 'edge',
  type: 'filter',
  hook: 'prerouting',
  prio: -110,
  policy: 'accept',
} as const
/**
 * The name of the nftables set that acts as the timer of a firewall trial. The rules on trial apply only
 * until the set's elements time out.
 */
export const TRIAL_TIMER_SET = 'armed'

export const nftAdd = (object: Json): NftCommand => ({ add: object })
export const nftFlush = (object: Json): NftCommand => ({ flush: object })
export const nftDelete = (object: Json): NftCommand => ({ delete: object })

export const nftChain = (name: string): Json => ({ chain: { ...IN_TABLE, name } })
/** The base chain's definition, including its hook. */
export const nftBaseChain: Json = { chain: { ...IN_TABLE, ...BASE_CHAIN } }
export const nftSet = (name: string, more: Readonly<Record<string, Json>> = {}): Json => ({
  set: { ...IN_TABLE, name, ...more },
})
export const nftElement = (name: string, elem: readonly Json[]): Json => ({
  element: { ...IN_TABLE, name, elem },
})
/** A rule to append to the named chain. */
export const nftRule = (name: string, expr: NftExpr): Json => ({ rule: { ...IN_TABLE, chain: name, expr } })

export const nftMatch = (left: Json, right: Json, op = '=='): Json => ({ match: { op, left, right } })
/** Refers to a field of a packet header. */
export const nftPayload = (protocol: string, name: string): Json => ({ payload: { protocol, field: name } })
/** Refers to packet metadata, such as the input interface. */
export const nftMeta = (key: string): Json => ({ meta: { key } })
/** Returns a single value unchanged, and several values as an anonymous set. */
export const nftValueOrSet = (values: readonly Json[]): Json => {
  const [first, ...more] = values
  return first !== undefined && more.length === 0 ? first : { set: values }
}

export const NFT_ACCEPT: Json = { accept: null }
/** Counts the packet and drops it. */
export const NFT_DROP: NftExpr = [{ counter: null }, { drop: null }]
/** Jumps to another chain without returning. */
export const nftGoto = (target: string): Json => ({ goto: { target } })

/** Serializes commands as one transaction for `nft -j -f`. */
export const renderNftTransaction = (commands: readonly NftCommand[]): string =>
  `${JSON.stringify({ nftables: commands })}\n`
