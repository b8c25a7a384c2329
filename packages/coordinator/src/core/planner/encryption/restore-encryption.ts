import { type ClusterSpec, createMessage, type Finding } from '@drover/protocol'
import { wantsEncryption } from '../desired-state/secrets-encryption.ts'
import { finding } from '../finding.ts'
import type { ApprovedConfig } from '../desired-state/addon-file.ts'

/** The snapshot that is taken before encryption is turned on has this in front of its name. */
export const PRE_ENCRYPTION_SNAPSHOT = 'before-secrets-encryption'

const withoutEncryption = ({ 'secrets-encryption': _on, ...others }: ClusterSpec['options']) => others

/**
 * Turns `secrets-encryption` on or off, as it was when a snapshot was taken. On data without an encryption
 * config, k3s would make a key that only one server's disk has, and that no later snapshot contains.
 */
export const withEncryptionOfSnapshot = (
  { spec, resolved }: ApprovedConfig,
  wasEncrypted: boolean,
): ApprovedConfig & { readonly findings: readonly Finding[] } => {
  if (wantsEncryption(spec) === wasEncrypted) return { spec, resolved, findings: [] }
  const serverOptions = withoutEncryption(spec.serverOptions)
  return {
    spec: {
      ...spec,
      options: withoutEncryption(spec.options),
      serverOptions: wasEncrypted ? { ...serverOptions, 'secrets-encryption': true } : serverOptions,
    },
    // A host keeps its recorded generations unless an order has others, so 0 isn't left out.
    resolved: { ...resolved, rotated: { ...resolved.rotated, encryption: Number(wasEncrypted) } },
    findings: [
      finding(
        'asks',
        createMessage(wasEncrypted ? 'finding.encryption.restored-on' : 'finding.encryption.restored-off'),
      ),
    ],
  }
}
