import {
  type KeyRotation,
  type ReleaseManifest,
  releaseManifestSchema,
  type SignedRelease,
} from '../agent-update/release.ts'
import { SIGNATURE_DOMAINS, type SignatureDomain } from '../wire/domains.ts'
import { checksum, CHECKSUM_LENGTH, fromBase32, toBase32 } from './base32.ts'
import { fromBase64Url, toBase64Url, utf8 } from './bytes.ts'
import { parseJsonBytesAs } from './json-bytes.ts'
import { sign, type SigningKey, toVerifyKey, verify } from './sign.ts'

const PUBLIC_PREFIX = 'drvr1_'
const SECRET_PREFIX = 'drvrs1_'

const encode = (prefix: string, raw: Uint8Array): string => {
  const body = `${prefix}${toBase32(raw)}`
  return body + checksum(body)
}

const decode = (prefix: string, text: string): Uint8Array | null => {
  const raw = fromBase32(text.slice(prefix.length, -CHECKSUM_LENGTH))
  return raw?.length === 32 && encode(prefix, raw) === text ? raw : null
}

export const formatReleaseKey = ({ publicKey }: SigningKey): string => encode(PUBLIC_PREFIX, publicKey)
export const isReleaseKey = (text: string): boolean => decode(PUBLIC_PREFIX, text) !== null

export const formatReleaseSecret = (seed: Uint8Array): string => encode(SECRET_PREFIX, seed)
/** Returns the Ed25519 seed, or null if the text is anything else. */
export const parseReleaseSecret = (text: string): Uint8Array | null => decode(SECRET_PREFIX, text)

const signText = (domain: SignatureDomain, text: string, key: SigningKey): string =>
  toBase64Url(sign(domain, [utf8(text)], key))

const isSigned = (domain: SignatureDomain, text: string, by: { key: string; signature: string }): boolean => {
  const raw = decode(PUBLIC_PREFIX, by.key)
  const signature = fromBase64Url(by.signature)
  const key = raw === null ? null : toVerifyKey(raw)
  return key !== null && signature !== null && verify(domain, [utf8(text)], { key, signature })
}

export const signRelease = (content: ReleaseManifest, key: SigningKey): SignedRelease => {
  const manifest = JSON.stringify(content)
  return {
    manifest,
    key: formatReleaseKey(key),
    signature: signText(SIGNATURE_DOMAINS.releaseTargets, manifest, key),
  }
}

/** Returns the manifest if `signed.key` has signed it. The caller decides whether to trust that key. */
export const openSignedRelease = (signed: SignedRelease): ReleaseManifest | null => {
  if (!isSigned(SIGNATURE_DOMAINS.releaseTargets, signed.manifest, signed)) return null
  const parsed = parseJsonBytesAs(releaseManifestSchema(), utf8(signed.manifest))
  return parsed.ok ? parsed.value : null
}

export const signKeyRotation = (old: SigningKey, to: string): KeyRotation => ({
  from: formatReleaseKey(old),
  to,
  signature: signText(SIGNATURE_DOMAINS.releaseRoot, to, old),
})

/**
 * Returns the newest key that `pinned` leads to through correctly signed rotations, or `pinned` itself if no
 * rotation applies.
 */
export const followKeyRotations = (pinned: string, rotations: readonly KeyRotation[]): string =>
  rotations.reduce(
    (key, { from, to, signature }) =>
      from === key && isReleaseKey(to) && isSigned(SIGNATURE_DOMAINS.releaseRoot, to, { key, signature })
        ? to
        : key,
    pinned,
  )
