import { hkdfSync } from 'node:crypto'
import { type Order, tokensContextOf } from '@drover/protocol'
import { fromText, openSealed, readJsonAs, sealPairFrom, toText, utf8 } from '@drover/protocol/node'
import * as z from 'zod'
import type { Context } from '../context.ts'
import type { OrderRow } from '../store/orders.ts'
import { boxSecret, secretId, type SecretRow } from '../store/secrets.ts'
import { textIn } from './text-in.ts'

/**
 * Derives the key pair to which a host seals a cluster's tokens. It is specific to one order and never
 * stored.
 */
const pairOf = (kek: Uint8Array, order: string) =>
  sealPairFrom(new Uint8Array(hkdfSync('sha256', kek, new Uint8Array(), `drover adoption 1 ${order}`, 32)))

/** Returns the public key that an order tells the host to seal the cluster's tokens to. */
export const tokensSealTo = (kek: Uint8Array, order: string): string => toText(pairOf(kek, order).publicKey)

const word = z.string().min(1).max(4096)
const TokensSchema = z.strictObject({ server: word, agent: word })

/**
 * Decrypts the tokens that a server sealed into an order's result. Returns null if there are none or they are
 * unreadable.
 */
export const openTokens = async (
  { keys, log }: Pick<Context, 'keys' | 'log'>,
  order: OrderRow,
): Promise<z.infer<typeof TokensSchema> | null> => {
  const sealed = order.state.kind === 'done' ? textIn(order.state.result, 'sealed') : null
  if (sealed === null) return null
  const about = { id: order.id, cluster: order.cluster, audience: order.host } as Order
  const { secret } = pairOf(keys.kek, order.id)
  const opened = await openSealed(fromText(sealed) ?? new Uint8Array(), tokensContextOf(about), secret)
  const read = opened.ok ? readJsonAs(TokensSchema, opened.secret) : null
  if (read?.ok === true) return read.value
  log.error({ order: order.id, host: order.host }, 'the tokens that a host has told are unreadable')
  return null
}

/**
 * Returns an adopted cluster's tokens as secret rows, from the result of its `k3s.adopt` order. Empty for any
 * other order.
 */
export const adoptedTokens = async (
  { keys, now, log }: Pick<Context, 'keys' | 'now' | 'log'>,
  order: OrderRow,
): Promise<readonly SecretRow[]> => {
  const tokens = order.kind === 'k3s.adopt' ? await openTokens({ keys, log }, order) : null
  if (tokens === null) return []
  const box = (name: string, value: string): Promise<SecretRow> =>
    boxSecret({ id: secretId(order.cluster, name), value: utf8(value), kek: keys.kek, now: now() })
  return [await box('server-token', tokens.server), await box('agent-token', tokens.agent)]
}
