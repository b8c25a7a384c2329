import type { Rotation } from '@drover/protocol'
import { certificates } from './certificates.ts'
import { encryptionKeys } from './encryption-keys.ts'
import { heldRotation } from './held.ts'
import type { RotationKind } from './rotation-kind.ts'

export const ROTATION_KINDS: { readonly [K in Rotation]: RotationKind } = {
  certificates,
  ca: heldRotation('ca'),
  'server-token': heldRotation('server-token'),
  'agent-token': heldRotation('agent-token'),
  'encryption-keys': encryptionKeys,
}
