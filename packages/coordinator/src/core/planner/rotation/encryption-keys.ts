import { k3sOptionsFor } from '@drover/protocol/spec'
import { credentialRotation } from '../desired-state/rotated-credentials.ts'
import type { RotationKind } from '../desired-state/rotation-kind.ts'

/** Rotation of the keys that encrypt Secrets, for clusters created with secrets encryption. */
export const encryptionKeyRotation: RotationKind = {
  ...credentialRotation('encryption-keys'),
  waitsForAllServerNodes: true,
  precondition: ({ spec }) => {
    const options = k3sOptionsFor(spec, 'server')
    if (options['secrets-encryption'] !== true) return 'finding.rotate-unencrypted'
    return options['secrets-encryption-provider'] === 'secretbox' ? 'finding.rotate-secretbox' : null
  },
}
