import type { ResolvedConfig } from '@drover/protocol'
import { isDropInChanged } from '../cluster-state/drift.ts'
import { hasEncryptionFlag, wantsEncryption } from '../desired-state/secrets-encryption.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'

const runsUnencrypted = ({ previous, view }: ResolveInput): boolean => {
  const server = previous === null ? undefined : view.hosts[previous.seed]
  if (server?.own.k3s?.wasActive !== true || server.own.config === null) return false
  return !isDropInChanged(server) && !hasEncryptionFlag(server.own.config.text)
}

/** Returns the rotation counts, in which `encryption` is 1 once it is turned on in a cluster that ran without. */
export const resolveRotationCounts = (input: ResolveInput): Pick<ResolvedConfig, 'rotated'> => {
  const { encryption, ...others } = input.previous?.rotated ?? {}
  const isTurnedOn = wantsEncryption(input.spec) && (encryption === 1 || runsUnencrypted(input))
  const rotated = isTurnedOn ? { ...others, encryption: 1 } : others
  return Object.keys(rotated).length === 0 ? {} : { rotated }
}
