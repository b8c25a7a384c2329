import * as z from 'zod'

/**
 * A Node label with this key shows that Drover manages some of the Node's labels or taints. The annotation
 * with this key lists them as a JSON array, so that Drover never removes any others.
 */
export const GIVEN_KEY = 'drover/given'

/**
 * A Node label (`key=value`) or taint (`key=value:Effect`) in k3s and kubectl syntax. Labels never contain a
 * colon.
 */
export const NodeWordSchema = z
  .string()
  .max(400)
  .regex(/^[A-Za-z0-9][A-Za-z0-9./_-]*=[A-Za-z0-9._-]*(?::(?:NoSchedule|PreferNoSchedule|NoExecute))?$/)

/** The limit per Node, which keeps the Node reports from servers small. */
export const MOST_NODE_WORDS = 64

/** The labels and taints of one Node, in order. */
export const NodeWordsSchema = z.array(NodeWordSchema).max(MOST_NODE_WORDS)

/** A parsed label or taint. `effect` is null for a label. */
export type NodeWord = { readonly key: string; readonly value: string; readonly effect: string | null }

export const readNodeWord = (word: string): NodeWord => {
  const [, key = '', value = '', effect = null] = /^([^=]*)=([^:]*)(?::(.*))?$/.exec(word) ?? []
  return { key, value, effect }
}
