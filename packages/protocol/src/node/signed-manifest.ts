// A manifest file has two lines of JSON: the manifest, and the signature over the first line's exact bytes.
import * as z from 'zod'
import {
  type BackupManifest,
  BackupManifestSchema,
  MAX_MANIFEST_BYTES,
  type SignedManifest,
} from '../backups/manifest.ts'
import { DroverError } from '../errors/index.ts'
import { SIGNATURE_DOMAINS } from '../wire/domains.ts'
import { equalBytes, fromBase64Url, toBase64Url, utf8 } from './bytes.ts'
import { parseJsonBytesAs } from './json-bytes.ts'
import { formatPublicKey, parsePublicKey } from './keys.ts'
import { sign, type SigningKey, toVerifyKey, verify, type VerifyKey } from './sign.ts'
import { listCoordinatorIdentities } from './succession.ts'

const SignatureLineSchema = z.object({
  key: z.string(),
  signature: z.string(),
  /** The key rotation records that lead from the coordinator's first signing key to `key`. */
  succession: z.array(z.string()),
})

export const signManifest = (
  manifest: BackupManifest,
  { signing, succession }: { readonly signing: SigningKey; readonly succession: readonly string[] },
): SignedManifest => {
  const line = JSON.stringify(manifest)
  const signature = toBase64Url(sign(SIGNATURE_DOMAINS.backupManifest, [utf8(line)], signing))
  const key = formatPublicKey(signing.publicKey)
  return { manifest, text: `${line}\n${JSON.stringify({ key, signature, succession })}\n` }
}

const signatureError = (reason: string): DroverError =>
  new DroverError('backup.signature', `the backup's manifest ${reason}`)

export const foreignSignerError = (signer: VerifyKey): DroverError =>
  signatureError(`was signed by another coordinator (${formatPublicKey(signer.publicKey)})`)

/** A manifest that is signed by the key that it names. Whether that key is trusted is a separate question. */
type SelfSignedManifest = SignedManifest & {
  readonly signer: VerifyKey
  readonly succession: readonly string[]
}

/**
 * Parses a manifest file and verifies its signature with the key that the file names. Throws
 * `backup.signature` if the file is invalid.
 */
export const parseSelfSignedManifest = (text: string): SelfSignedManifest => {
  const [first = '', second = ''] = text.length > MAX_MANIFEST_BYTES ? [] : text.split('\n')
  const line = parseJsonBytesAs(SignatureLineSchema, utf8(second))
  if (!line.ok) throw signatureError('is damaged')
  const signer = toVerifyKey(parsePublicKey(line.value.key) ?? new Uint8Array())
  const signature = fromBase64Url(line.value.signature) ?? new Uint8Array()
  if (signer === null || !verify(SIGNATURE_DOMAINS.backupManifest, [utf8(first)], { signature, key: signer }))
    throw signatureError('was changed after it was signed')
  const manifest = parseJsonBytesAs(BackupManifestSchema, utf8(first))
  if (!manifest.ok) throw signatureError('was written by a newer version of Drover')
  return { manifest: manifest.value, text, signer, succession: line.value.succession }
}

/**
 * Returns the number of key rotations between `from` and `to`, or null if the records don't lead from `from`
 * to `to`.
 */
export const countRotations = (
  from: VerifyKey,
  to: Uint8Array,
  succession: readonly string[],
): number | null => {
  const identities = listCoordinatorIdentities({ key: from, pin: '', serial: 0 }, succession)
  const count = identities.findIndex(({ key }) => equalBytes(key.publicKey, to))
  return count === -1 ? null : count
}

/** Checks a manifest against a pinned coordinator key, or a successor of it. Throws `backup.signature`. */
export const verifyManifest = (text: string, pinned: readonly VerifyKey[]): SignedManifest => {
  const { manifest, signer, succession } = parseSelfSignedManifest(text)
  if (pinned.every((key) => countRotations(key, signer.publicKey, succession) === null))
    throw foreignSignerError(signer)
  return { manifest, text }
}
