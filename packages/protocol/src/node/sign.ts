import { sign as signNative, verify as verifyNative, type KeyObject } from 'node:crypto'
import type { SignatureDomain } from '../wire/domains.ts'
import { SIGNATURE_LENGTH } from '../wire/layout.ts'
import { concatBytes, utf8 } from './bytes.ts'
import { privateKeyObject, publicKeyObject, rawPublicKey, validateSigningKey } from './points.ts'

/** An Ed25519 key that can sign; `publicKey` is its raw 32-byte public half. */
export type SigningKey = { readonly publicKey: Uint8Array; readonly key: KeyObject }

/** A checked Ed25519 public key; `publicKey` is its raw 32 bytes. */
export type VerifyKey = { readonly publicKey: Uint8Array; readonly key: KeyObject }

/** A signing key from its raw 32-byte seed (RFC 8032); throws RangeError for any other length. */
export const signingKeyFromSeed = (seed: Uint8Array): SigningKey => {
  if (seed.length !== 32) throw new RangeError('an Ed25519 seed has 32 bytes')
  const key = privateKeyObject('ed25519', seed)
  return { publicKey: rawPublicKey(key), key }
}

/**
 * Converts raw bytes to a key for verifying signatures. Returns null if the curve point is malformed,
 * non-canonical or of small order.
 */
export const toVerifyKey = (raw: Uint8Array): VerifyKey | null =>
  validateSigningKey(raw) === null
    ? { publicKey: new Uint8Array(raw), key: publicKeyObject('ed25519', raw) }
    : null

/** Returns the 64-byte Ed25519 signature over the domain separation string, a zero byte and the parts. */
export const sign = (domain: SignatureDomain, parts: readonly Uint8Array[], key: SigningKey): Uint8Array =>
  new Uint8Array(signNative(null, bytesToSign(domain, parts), key.key))

type SignatureWithKey = { signature: Uint8Array; key: VerifyKey | SigningKey }

/**
 * Verifies a signature over the domain, a zero byte and the parts. Returns false if the signature has the
 * wrong length.
 */
export const verify = (
  domain: SignatureDomain,
  parts: readonly Uint8Array[],
  by: SignatureWithKey,
): boolean => {
  if (by.signature.length !== SIGNATURE_LENGTH) return false
  return verifyNative(null, bytesToSign(domain, parts), by.key.key, by.signature)
}

export const bytesToSign = (domain: SignatureDomain, parts: readonly Uint8Array[]): Uint8Array =>
  concatBytes([utf8(`${domain}\0`), ...parts])
