import { createHash, generateKeyPairSync } from 'node:crypto'
import type { HostId } from '../base/ids.ts'
import { KEY_LENGTH } from '../wire/layout.ts'
import { checksum, CHECKSUM_LENGTH, fromBase32, toBase32 } from './base32.ts'
import { privateKeyObject, rawPrivateKey, rawPublicKey, validateSigningKey } from './points.ts'

/** A raw key pair: `secret` is the Ed25519 seed or the X25519 scalar, both halves 32 bytes. */
export type RawKeyPair = { readonly publicKey: Uint8Array; readonly secret: Uint8Array }

/** A fresh Ed25519 pair for signing. */
export const generateSigningPair = (): RawKeyPair => {
  const { privateKey } = generateKeyPairSync('ed25519')
  return { publicKey: rawPublicKey(privateKey), secret: rawPrivateKey(privateKey) }
}

/** Generates an X25519 key pair for receiving encrypted secrets. */
export const generateEncryptionKeyPair = (): RawKeyPair => {
  const { privateKey } = generateKeyPairSync('x25519')
  return { publicKey: rawPublicKey(privateKey), secret: rawPrivateKey(privateKey) }
}

/** Derives an X25519 key pair from a 32-byte scalar. */
export const deriveEncryptionKeyPair = (secret: Uint8Array): RawKeyPair => ({
  publicKey: rawPublicKey(privateKeyObject('x25519', secret)),
  secret,
})

const PUBLIC_KEY_PREFIX = 'drvk1_'
const BODY_LENGTH = 52

/** A public signing key as text: `drvk1_`, 52 base32 characters and a checksum of four. */
export const formatPublicKey = (raw: Uint8Array): string => {
  const body = `${PUBLIC_KEY_PREFIX}${toBase32(raw)}`
  return body + checksum(body)
}

/**
 * Parses the output of `formatPublicKey`. Returns null if the text is malformed or the key is not a valid
 * curve point.
 */
export const parsePublicKey = (text: string): Uint8Array | null => {
  const end = PUBLIC_KEY_PREFIX.length + BODY_LENGTH
  if (text.length !== end + CHECKSUM_LENGTH || !text.startsWith(PUBLIC_KEY_PREFIX)) return null
  if (checksum(text.slice(0, end)) !== text.slice(end)) return null
  const raw = fromBase32(text.slice(PUBLIC_KEY_PREFIX.length, end))
  return raw !== null && raw.length === KEY_LENGTH && validateSigningKey(raw) === null ? raw : null
}

/** A short fingerprint for display: four groups of four hex digits from the key's SHA-256. */
export const keyFingerprint = (raw: Uint8Array): string => {
  const hex = createHash('sha256').update(raw).digest('hex').slice(0, 16)
  return (hex.match(/.{4}/g) ?? []).join('-')
}

/** A host's id: `h-` and the first 16 base32 characters of its signing key's SHA-256. */
export const hostIdOf = (raw: Uint8Array): HostId =>
  `h-${toBase32(createHash('sha256').update(raw).digest()).slice(0, 16)}` as HostId
