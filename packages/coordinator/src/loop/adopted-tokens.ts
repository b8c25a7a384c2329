import { hkdfSync } from 'node:crypto'
import { type Order, tokensContextOf } from '@drover/protocol'
import { fromText, openSealed, readJsonAs, sealPairFrom, toText, utf8 } from '@drover/protocol/node'
import * as z from 'zod'
import type { Context } from '../context.ts'
import type { OrderRow } from '../store/orders.ts'
import { boxSecret, secretId, type SecretRow } from '../store/secrets.ts'
import { textIn } from './text-in.ts'

/** The key that a host seals a cluster's tokens to, for one order alone; nothing of it is stored. */
const pairOf = (kek: Uint8Array, order: string) =>
  sealPairFrom(new Uint8Array(hkdfSync('sha256', kek, new Uint8Array(), `drover adoption 1 ${order}`, 32)))

/** Its public half, as the order names it. */
export const tokensSealTo = (kek: Uint8Array, order: string): string => toText(pairOf(kek, order).publicKey)

const word = z.string().min(1).max(4096)
const TokensSchema = z.strictObject({ server: word, agent: word })

/** The tokens that a server has sealed into the result of an order; null if there are none that open. */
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
 * The tokens of a cluster that was taken over, as its first server told them in the result of an order; none
 * for any other order.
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
