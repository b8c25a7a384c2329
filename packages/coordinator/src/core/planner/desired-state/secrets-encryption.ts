// k3s turns on the encryption of Secrets in a running cluster in two stages, with a restart of all servers
// after each: the datastore gets an encryption config without a key, and then a key. They run like a rotation.
import type { ClusterSpec, K3sConfig, PlannerInput } from '@drover/protocol'
import { k3sOptionsFor } from '@drover/protocol/spec'
import { currentCredentialGeneration } from './rotation.ts'

export const wantsEncryption = (spec: ClusterSpec): boolean =>
  k3sOptionsFor(spec, 'server')['secrets-encryption'] === true

/** True if the text of Drover's drop-in turns encryption on. */
export const hasEncryptionFlag = (text: string): boolean => /^secrets-encryption: "?true"?$/m.test(text)

/** True while encryption is to be turned on in a running cluster, and the first stage hasn't run. */
export const isEncryptionPending = (input: PlannerInput): boolean =>
  input.resolved.rotated?.encryption === 1 && currentCredentialGeneration(input, 'encryption') === 0

/** A server that started with the option before the first stage would make a key that no other server has. */
export const withoutPendingEncryption = (input: PlannerInput, options: K3sConfig): K3sConfig => {
  if (!isEncryptionPending(input)) return options
  const { 'secrets-encryption': _pending, ...others } = options
  return others
}
