import type { RotatableCredential } from '@drover/protocol'
import { certificateRotation } from '../desired-state/rotated-certificates.ts'
import { encryptionKeyRotation } from './encryption-keys.ts'
import { credentialRotation } from '../desired-state/rotated-credentials.ts'
import type { RotationKind } from '../desired-state/rotation-kind.ts'

export const ROTATION_KINDS: { readonly [K in RotatableCredential]: RotationKind } = {
  certificates: certificateRotation,
  ca: credentialRotation('ca'),
  'server-token': credentialRotation('server-token'),
  'agent-token': credentialRotation('agent-token'),
  'encryption-keys': encryptionKeyRotation,
}
