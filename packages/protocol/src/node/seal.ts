import { randomBytes } from 'node:crypto'
import * as z from 'zod'
import { base64UrlUpTo } from '../wire/encoded-schemas.ts'
import { MAX_SEALED_SECRET_BYTES, type SealContext, sealContextSchema } from '../wire/signed-bytes.ts'
import { concatBytes, dataViewOf, equalBytes, fromBase64Url, toBase64Url, utf8 } from './bytes.ts'
import { encodeJsonBytes, parseJsonBytesAs } from './json-bytes.ts'
import { generateEncryptionKeyPair } from './keys.ts'
import { validateEncryptionKey } from './points.ts'

const BLOCK_BYTES = 256
const LENGTH_BYTES = 4

/**
 * Prefixes bytes with their 32-bit length and zero-pads them to a multiple of 256 bytes, to hide their exact
 * size.
 */
export const pad = (bytes: Uint8Array): Uint8Array => {
  const length = new Uint8Array(LENGTH_BYTES)
  dataViewOf(length).setUint32(0, bytes.length)
  const used = LENGTH_BYTES + bytes.length
  return concatBytes([length, bytes, new Uint8Array(Math.ceil(used / BLOCK_BYTES) * BLOCK_BYTES - used)])
}

/** Reverses `pad`. Returns null unless the length and padding are exactly what `pad` writes. */
export const unpad = (padded: Uint8Array): Uint8Array | null => {
  if (padded.length < BLOCK_BYTES || padded.length % BLOCK_BYTES !== 0) return null
  const end = LENGTH_BYTES + dataViewOf(padded).getUint32(0)
  if (end > padded.length || padded.length - end >= BLOCK_BYTES) return null
  return padded.subarray(end).some((byte) => byte !== 0) ? null : padded.subarray(LENGTH_BYTES, end)
}

const KEY_BYTES = 32
const NONCE_BYTES = 24
const payloadSchema = z.strictObject({
  ctx: sealContextSchema,
  secret: z.union([z.literal(''), base64UrlUpTo(MAX_SEALED_SECRET_BYTES)]),
})

/** A decrypted secret, or the reason that decryption failed. */
type UnsealResult =
  | { ok: true; secret: Uint8Array }
  | { ok: false; reason: 'malformed' | 'not-for-this-key' | 'context' }

/**
 * Encrypts a secret of up to 16 KiB to an X25519 key. The output is a 32-byte ephemeral key, a 24-byte nonce,
 * and a `nacl.box` of the padded context and secret. Throws RangeError if the secret is too long or the key
 * is unsafe.
 */
export const sealSecret = async (
  secret: Uint8Array,
  ctx: SealContext,
  recipient: Uint8Array,
): Promise<Uint8Array> => {
  if (secret.length > MAX_SEALED_SECRET_BYTES) throw new RangeError('secret too long to seal')
  if (validateEncryptionKey(recipient) !== null) throw new RangeError('not a key to seal to')
  const { box } = await loadNacl()
  const ephemeral = generateEncryptionKeyPair()
  const nonce = new Uint8Array(randomBytes(NONCE_BYTES))
  const payload = pad(encodeJsonBytes({ ctx: orderedContext(ctx), secret: toBase64Url(secret) }))
  const sealed = concatBytes([ephemeral.publicKey, nonce, box(payload, nonce, recipient, ephemeral.secret)])
  ephemeral.secret.fill(0)
  return sealed
}

/** Decrypts a sealed secret, and rejects it unless its context matches the expected one in every field. */
export const unsealSecret = async (
  sealed: Uint8Array,
  ctx: SealContext,
  secretKey: Uint8Array,
): Promise<UnsealResult> => {
  const from = sealed.subarray(0, KEY_BYTES)
  if (sealed.length < KEY_BYTES + NONCE_BYTES + 16 || validateEncryptionKey(from) !== null)
    return { ok: false, reason: 'malformed' }
  const { box } = await loadNacl()
  const padded = box.open(
    sealed.subarray(KEY_BYTES + NONCE_BYTES),
    sealed.subarray(KEY_BYTES, KEY_BYTES + NONCE_BYTES),
    from,
    secretKey,
  )
  if (padded === null) return { ok: false, reason: 'not-for-this-key' }
  const payload = parsePayload(padded)
  if (payload === null) return { ok: false, reason: 'malformed' }
  const isSame = equalBytes(
    encodeJsonBytes(orderedContext(payload.ctx)),
    encodeJsonBytes(orderedContext(ctx)),
  )
  return isSame ? { ok: true, secret: payload.secret } : { ok: false, reason: 'context' }
}

const parsePayload = (padded: Uint8Array): { ctx: SealContext; secret: Uint8Array } | null => {
  const bytes = unpad(padded)
  const read = bytes === null ? null : parseJsonBytesAs(payloadSchema, bytes)
  if (read?.ok !== true) return null
  const secret = fromBase64Url(read.value.secret)
  return secret === null ? null : { ctx: read.value.ctx, secret }
}

/**
 * Encrypts a secret for storage with a 32-byte key. The output is a 24-byte nonce and a `nacl.secretbox` of
 * the row id and secret.
 */
export const encryptAtRest = async (
  secret: Uint8Array,
  rowId: string,
  key: Uint8Array,
): Promise<Uint8Array> => {
  const { secretbox } = await loadNacl()
  const nonce = new Uint8Array(randomBytes(NONCE_BYTES))
  return concatBytes([nonce, secretbox(concatBytes([rowPrefix(rowId), secret]), nonce, key)])
}

/** Decrypts a stored secret. Returns null if the key or row id is wrong, or the data was modified. */
export const decryptAtRest = async (
  stored: Uint8Array,
  rowId: string,
  key: Uint8Array,
): Promise<Uint8Array | null> => {
  if (stored.length < NONCE_BYTES + 16) return null
  const { secretbox } = await loadNacl()
  const payload = secretbox.open(stored.subarray(NONCE_BYTES), stored.subarray(0, NONCE_BYTES), key)
  const prefix = rowPrefix(rowId)
  if (payload === null || payload.length < prefix.length) return null
  return equalBytes(payload.subarray(0, prefix.length), prefix) ? payload.slice(prefix.length) : null
}

const rowPrefix = (rowId: string): Uint8Array => utf8(`${String(utf8(rowId).length)}:${rowId}:`)

const orderedContext = (ctx: SealContext): SealContext => ({
  purpose: ctx.purpose,
  clusterId: ctx.clusterId,
  nodeId: ctx.nodeId,
  orderId: ctx.orderId,
  notAfter: ctx.notAfter,
  sealSerial: ctx.sealSerial,
})

/** tweetnacl is loaded on first use, so that a long-running process that never encrypts doesn't pay for it. */
const loadNacl = async (): Promise<typeof import('tweetnacl')> => (await import('tweetnacl')).default
