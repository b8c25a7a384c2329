import type { RotatableCredential } from '@drover/protocol'
import { k3sOptionsFor } from '@drover/protocol/spec'
import { certificateRotation, credentialRotation, type RotationKind } from '../desired-state/rotation.ts'

/** Rotation of the keys that encrypt Secrets, for clusters created with secrets encryption. */
const encryptionKeyRotation: RotationKind = {
  ...credentialRotation('encryption-keys'),
  waitsForAllServerNodes: true,
  precondition: ({ spec }) => {
    const options = k3sOptionsFor(spec, 'server')
    if (options['secrets-encryption'] !== true) return 'finding.rotate-unencrypted'
    return options['secrets-encryption-provider'] === 'secretbox' ? 'finding.rotate-secretbox' : null
  },
}

export const ROTATION_KINDS: { readonly [K in RotatableCredential]: RotationKind } = {
  certificates: certificateRotation,
  ca: credentialRotation('ca'),
  'server-token': credentialRotation('server-token'),
  'agent-token': credentialRotation('agent-token'),
  'encryption-keys': encryptionKeyRotation,
}
