import type * as z from 'zod'
import { SIGNATURE_DOMAINS } from '../wire/domains.ts'
import type { SignedOrderText } from '../wire/signed-bytes.ts'
import { fromBase64Url, toBase64Url } from './bytes.ts'
import { parseJsonBytesAs } from './json-bytes.ts'
import { sign, verify, type SigningKey, type VerifyKey } from './sign.ts'

/**
 * The result of verifying and parsing a signed step (order) from the coordinator. The host saves `bytes` and
 * `signature` in its journal.
 */
type VerifiedOrderResult<T> =
  | { ok: true; order: T; bytes: Uint8Array; signature: Uint8Array }
  | { ok: false; reason: 'encoding' | 'signature' | 'content' }

/** Signs an order's exact bytes and encodes the order and signature for the wire. */
export const signOrder = (bytes: Uint8Array, key: SigningKey): SignedOrderText => ({
  order: toBase64Url(bytes),
  signature: toBase64Url(sign(SIGNATURE_DOMAINS.order, [bytes], key)),
})

/** Verifies the coordinator's signature over an order's exact bytes before parsing it with the schema. */
export const verifySignedOrder = <T>(
  signed: SignedOrderText,
  key: VerifyKey,
  schema: z.ZodType<T>,
): VerifiedOrderResult<T> => {
  const bytes = fromBase64Url(signed.order)
  const signature = fromBase64Url(signed.signature)
  if (bytes === null || signature === null) return { ok: false, reason: 'encoding' }
  if (!verify(SIGNATURE_DOMAINS.order, [bytes], { signature, key })) return { ok: false, reason: 'signature' }
  const read = parseJsonBytesAs(schema, bytes)
  return read.ok ? { ok: true, order: read.value, bytes, signature } : { ok: false, reason: 'content' }
}
