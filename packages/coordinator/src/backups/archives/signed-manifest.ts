// A manifest file has two lines of JSON: the manifest, and the signature over the first line's exact bytes.
import * as z from 'zod'
import { DroverError } from '@drover/protocol'
import {
  type BackupManifest,
  BackupManifestSchema,
  MAX_MANIFEST_BYTES,
  type SignedManifest,
} from '@drover/protocol/backups'
import {
  formatPublicKey,
  fromBase64Url,
  listCoordinatorIdentities,
  parseJsonBytesAs,
  parsePublicKey,
  sign,
  toBase64Url,
  toVerifyKey,
  utf8,
  verify,
  type VerifyKey,
} from '@drover/protocol/node'
import { SIGNATURE_DOMAINS } from '@drover/protocol/wire'
import type { CoordinatorKeys } from '../../system/data-dir.ts'
import { installationIdOf } from './archive-keys.ts'

const SignatureLineSchema = z.object({
  key: z.string(),
  signature: z.string(),
  /** The key rotation records that lead from the coordinator's first signing key to `key`. */
  succession: z.array(z.string()),
})

export type ManifestKeys = Pick<CoordinatorKeys, 'signing' | 'succession' | 'kek'>

export const signManifest = (
  manifest: BackupManifest,
  { signing, succession }: ManifestKeys,
): SignedManifest => {
  const line = JSON.stringify(manifest)
  const signature = toBase64Url(sign(SIGNATURE_DOMAINS.backupManifest, [utf8(line)], signing))
  const key = formatPublicKey(signing.publicKey)
  return { manifest, text: `${line}\n${JSON.stringify({ key, signature, succession })}\n` }
}

const rejected = (reason: string): DroverError =>
  new DroverError('backup.signature', `the backup's manifest ${reason}`)

/** A manifest that is signed by the key that it names. Whether that key is trusted is a separate question. */
type SelfSigned = SignedManifest & { readonly signer: VerifyKey; readonly succession: readonly string[] }

const parseSelfSigned = (text: string): SelfSigned => {
  const [first = '', second = ''] = text.length > MAX_MANIFEST_BYTES ? [] : text.split('\n')
  const line = parseJsonBytesAs(SignatureLineSchema, utf8(second))
  if (!line.ok) throw rejected('is damaged')
  const signer = toVerifyKey(parsePublicKey(line.value.key) ?? new Uint8Array())
  const signature = fromBase64Url(line.value.signature) ?? new Uint8Array()
  if (signer === null || !verify(SIGNATURE_DOMAINS.backupManifest, [utf8(first)], { signature, key: signer }))
    throw rejected('was changed after it was signed')
  const manifest = parseJsonBytesAs(BackupManifestSchema, utf8(first))
  if (!manifest.ok) throw rejected('was written by a newer version of Drover')
  return { manifest: manifest.value, text, signer, succession: line.value.succession }
}

const leadsTo = (from: VerifyKey, to: Uint8Array, succession: readonly string[]): boolean =>
  listCoordinatorIdentities({ key: from, pin: '', serial: 0 }, succession).some(({ key }) =>
    Buffer.from(key.publicKey).equals(to),
  )

/** Checks a manifest against a pinned coordinator key, or a successor of it. Throws `backup.signature`. */
export const verifyManifest = (text: string, pinned: readonly VerifyKey[]): SignedManifest => {
  const { manifest, signer, succession } = parseSelfSigned(text)
  if (!pinned.some((key) => leadsTo(key, signer.publicKey, succession)))
    throw rejected(`was signed by another coordinator (${formatPublicKey(signer.publicKey)})`)
  return { manifest, text }
}

/**
 * Checks that this coordinator signed a manifest, with its current key or an earlier one. Throws
 * `backup.signature`.
 */
export const verifyOwnManifest = (text: string, keys: ManifestKeys): SignedManifest => {
  const { manifest, signer } = parseSelfSigned(text)
  if (manifest.installation !== installationIdOf(keys.kek) || !isOwnKey(signer, keys))
    throw rejected(`was signed by another coordinator (${formatPublicKey(signer.publicKey)})`)
  return { manifest, text }
}

const isOwnKey = (signer: VerifyKey, { signing, succession }: ManifestKeys): boolean =>
  leadsTo(signer, signing.publicKey, succession)
