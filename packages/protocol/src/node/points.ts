import {
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  type KeyObject,
} from 'node:crypto'
import { KEY_LENGTH } from '../wire/layout.ts'
import { concatBytes, toBase64Url } from './bytes.ts'
import { once } from '../base/once.ts'

/** Each curve's name in a JWK, and the PKCS#8 prefix of a raw private key (RFC 8410). */
const CURVES = {
  ed25519: { name: 'Ed25519', pkcs8: Buffer.from('302e020100300506032b657004220420', 'hex') },
  x25519: { name: 'X25519', pkcs8: Buffer.from('302e020100300506032b656e04220420', 'hex') },
} as const

type Curve = keyof typeof CURVES

/** Wraps a raw 32-byte public key in a KeyObject, without validating the point. JWK is read faster than DER. */
export const publicKeyObject = (curve: Curve, raw: Uint8Array): KeyObject =>
  createPublicKey({ key: { kty: 'OKP', crv: CURVES[curve].name, x: toBase64Url(raw) }, format: 'jwk' })

/** A raw 32-byte seed or scalar as a private key object. */
export const privateKeyObject = (curve: Curve, raw: Uint8Array): KeyObject =>
  createPrivateKey({
    key: Buffer.from(concatBytes([CURVES[curve].pkcs8, raw])),
    format: 'der',
    type: 'pkcs8',
  })

/** The raw 32 bytes of a public key object, or of the public half of a private one. */
export const rawPublicKey = (key: KeyObject): Uint8Array => {
  const half = key.type === 'private' ? createPublicKey(key) : key
  return new Uint8Array(half.export({ format: 'der', type: 'spki' }).subarray(-KEY_LENGTH))
}

/** The raw 32-byte seed or scalar of a private key object. */
export const rawPrivateKey = (key: KeyObject): Uint8Array =>
  new Uint8Array(key.export({ format: 'der', type: 'pkcs8' }).subarray(-KEY_LENGTH))

/**
 * The 14 encodings, canonical or not, of the Ed25519 points of order 1, 2, 4 or 8. With such a public key,
 * one signature can be valid for any message.
 */
export const SMALL_ORDER_ENCODINGS: readonly string[] = [
  `01${'00'.repeat(31)}`,
  `ec${'ff'.repeat(30)}7f`,
  '00'.repeat(32),
  `${'00'.repeat(31)}80`,
  '26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05',
  '26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc85',
  'c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a',
  'c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac03fa',
  `01${'00'.repeat(30)}80`,
  `ec${'ff'.repeat(31)}`,
  `ed${'ff'.repeat(30)}7f`,
  `ed${'ff'.repeat(31)}`,
  `ee${'ff'.repeat(30)}7f`,
  `ee${'ff'.repeat(31)}`,
]

type InvalidKeyReason = 'length' | 'non-canonical' | 'small-order'

/**
 * Returns the problem with an Ed25519 public key, or null if it is valid: 32 bytes, y below 2^255-19, and not
 * of small order.
 */
export const validateSigningKey = (raw: Uint8Array): InvalidKeyReason | null => {
  if (raw.length !== KEY_LENGTH) return 'length'
  if (SMALL_ORDER_ENCODINGS.includes(raw.toHex())) return 'small-order'
  return isBelowPrime(raw) ? null : 'non-canonical'
}

const testKey = once(() => generateKeyPairSync('x25519').privateKey)

/**
 * Returns the problem with an X25519 public key, or null if it is valid. A test key exchange must not give
 * the all-zero secret.
 */
export const validateEncryptionKey = (raw: Uint8Array): InvalidKeyReason | null => {
  if (raw.length !== KEY_LENGTH) return 'length'
  if (((raw[31] ?? 0) & 0x80) !== 0 || !isBelowPrime(raw)) return 'non-canonical'
  try {
    diffieHellman({
      privateKey: testKey(),
      publicKey: publicKeyObject('x25519', raw),
    })
    return null
  } catch {
    return 'small-order'
  }
}

/** Whether the low 255 bits, little endian, are below 2^255-19. */
const isBelowPrime = (raw: Uint8Array): boolean => {
  const high = (raw[31] ?? 0) & 0x7f
  if (high !== 0x7f || raw.subarray(1, 31).some((byte) => byte !== 0xff)) return true
  return (raw[0] ?? 0) < 0xed
}
