import { optionsFor } from '../../spec/options.ts'
import { heldRotation } from './held.ts'
import type { RotationKind } from './rotation-kind.ts'

/** Rotation of the keys that encrypt Secrets, for clusters created with secrets encryption. */
export const encryptionKeys: RotationKind = {
  ...heldRotation('encryption-keys'),
  asksNodes: true,
  against: ({ spec }) => {
    const options = optionsFor(spec, 'server')
    if (options['secrets-encryption'] !== true) return 'finding.rotate-unencrypted'
    return options['secrets-encryption-provider'] === 'secretbox' ? 'finding.rotate-secretbox' : null
  },
}
