import { hkdfSync } from 'node:crypto'
import { type Order, clusterTokensSealContext } from '@drover/protocol'
import {
  fromBase64Url,
  unsealSecret,
  parseJsonBytesAs,
  deriveEncryptionKeyPair,
  toBase64Url,
  utf8,
} from '@drover/protocol/node'
import * as z from 'zod'
import type { Context } from '../../../fleet/context.ts'
import type { OrderRow } from '../../../store/orders.ts'
import { encryptSecret, secretId, type SecretRow } from '../../../store/secrets.ts'
import { stringFieldOf } from '../../../system/string-field.ts'

/**
 * Derives the key pair that a host uses to encrypt a cluster's k3s tokens for the coordinator. It is specific
 * to one step order and never stored.
 */
const deriveKeyPair = (kek: Uint8Array, order: string) =>
  deriveEncryptionKeyPair(
    new Uint8Array(hkdfSync('sha256', kek, new Uint8Array(), `drover adoption 1 ${order}`, 32)),
  )

/**
 * Returns the public key with which a host must encrypt the cluster's k3s tokens when it answers the given
 * step order.
 */
export const tokenSealingPublicKey = (kek: Uint8Array, order: string): string =>
  toBase64Url(deriveKeyPair(kek, order).publicKey)

const TokenSchema = z.string().min(1).max(4096)
const TokensSchema = z.strictObject({ server: TokenSchema, agent: TokenSchema })

/** Decrypts what a host sealed into a field of an order's result. Returns null if it is absent or unreadable. */
export const unsealReported = async <T>(
  { keys, log }: Pick<Context, 'keys' | 'log'>,
  order: OrderRow,
  [field, schema]: readonly [string, z.ZodType<T>],
): Promise<T | null> => {
  const sealed = order.state.kind === 'done' ? stringFieldOf(order.state.result, field) : null
  if (sealed === null) return null
  const header = { id: order.id, cluster: order.cluster, audience: order.host } as Order
  const { secret } = deriveKeyPair(keys.kek, order.id)
  const opened = await unsealSecret(
    fromBase64Url(sealed) ?? new Uint8Array(),
    clusterTokensSealContext(header),
    secret,
  )
  const read = opened.ok ? parseJsonBytesAs(schema, opened.secret) : null
  if (read?.ok === true) return read.value
  log.error({ order: order.id, host: order.host }, 'the secrets that a host reported are unreadable')
  return null
}

/** Decrypts the tokens that a server sealed into an order's result. */
export const unsealReportedTokens = (
  context: Pick<Context, 'keys' | 'log'>,
  order: OrderRow,
): Promise<z.infer<typeof TokensSchema> | null> => unsealReported(context, order, ['sealed', TokensSchema])

/**
 * Returns an adopted cluster's tokens as secret rows, from the result of its `k3s.adopt` order. Empty for any
 * other order.
 */
export const adoptedTokenSecrets = async (
  { keys, now, log }: Pick<Context, 'keys' | 'now' | 'log'>,
  order: OrderRow,
): Promise<readonly SecretRow[]> => {
  const tokens = order.kind === 'k3s.adopt' ? await unsealReportedTokens({ keys, log }, order) : null
  if (tokens === null) return []
  const box = (name: string, value: string): Promise<SecretRow> =>
    encryptSecret({ id: secretId(order.cluster, name), value: utf8(value), kek: keys.kek, now: now() })
  return [await box('server-token', tokens.server), await box('agent-token', tokens.agent)]
}
