import type { Rotation } from '@drover/protocol'
import { certificateRotation } from './certificates.ts'
import { encryptionKeyRotation } from './encryption-keys.ts'
import { credentialRotation } from './credentials.ts'
import type { RotationKind } from './rotation-kind.ts'

export const ROTATION_KINDS: { readonly [K in Rotation]: RotationKind } = {
  certificates: certificateRotation,
  ca: credentialRotation('ca'),
  'server-token': credentialRotation('server-token'),
  'agent-token': credentialRotation('agent-token'),
  'encryption-keys': encryptionKeyRotation,
}
