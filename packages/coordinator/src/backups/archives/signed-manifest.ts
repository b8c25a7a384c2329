import type { SignedManifest } from '@drover/protocol/backups'
import { countRotations, foreignSignerError, parseSelfSignedManifest } from '@drover/protocol/node'
import type { CoordinatorKeys } from '../../system/data-dir.ts'
import { installationIdOf } from './archive-keys.ts'

export { signManifest, verifyManifest } from '@drover/protocol/node'

export type ManifestKeys = Pick<CoordinatorKeys, 'signing' | 'succession' | 'kek'>

/**
 * Checks that this coordinator signed a manifest, with its current key or an earlier one. Throws
 * `backup.signature`.
 */
export const verifyOwnManifest = (text: string, keys: ManifestKeys): SignedManifest => {
  const { manifest, signer } = parseSelfSignedManifest(text)
  const isOwnKey = countRotations(signer, keys.signing.publicKey, keys.succession) !== null
  if (manifest.installation !== installationIdOf(keys.kek) || !isOwnKey) throw foreignSignerError(signer)
  return { manifest, text }
}
