import {
  Capability,
  compareK3sVersions,
  createMessage,
  type Finding,
  parseK3sVersion,
  type PlannerInput,
} from '@drover/protocol'
import { agentTooOldFinding } from '../agent-too-old.ts'
import { isDropInChanged } from '../cluster-state/drift.ts'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import {
  hasEncryptionFlag,
  isEncryptionPending,
  wantsEncryption,
} from '../desired-state/secrets-encryption.ts'
import { finding } from '../finding.ts'
import { restoreRequestOf } from '../requests.ts'

/** The first release of each minor version that can turn encryption on in a running cluster. */
const firstCapableRelease = (version: string): string => {
  const minor = parseK3sVersion(version)[1]
  return minor < 34 ? 'v1.33.10+k3s1' : minor === 34 ? 'v1.34.6+k3s1' : 'v1.35.3+k3s1'
}

const checkServer = (input: PlannerInput, server: Member): readonly Finding[] => {
  const have = server.own.k3s?.runs ?? server.own.binary?.version ?? input.spec.k3s.version
  const from = firstCapableRelease(have)
  if (compareK3sVersions(have, from) < 0)
    return [finding('fatal', createMessage('finding.encryption.old-k3s', { have, from }))]
  return server.capability < Capability.anyOption
    ? [agentTooOldFinding(server, createMessage('agent-too-old.option', { option: 'secrets-encryption' }))]
    : []
}

const isEncrypted = (input: PlannerInput, server: Member): boolean => {
  const { config, k3s } = server.own
  if (config === null || k3s?.wasActive !== true || k3s.incarnation !== input.resolved.incarnation)
    return false
  return (
    (config.held?.['encryption'] ?? 0) > 0 || (!isDropInChanged(server) && hasEncryptionFlag(config.text))
  )
}

/** Checks a change of `secrets-encryption`: it can be turned on in a running cluster, but not off. */
export const checkEncryptionChange = (input: PlannerInput): readonly Finding[] => {
  if (restoreRequestOf(input) !== undefined) return []
  const servers = remainingMembersOf(input, 'server')
  if (!wantsEncryption(input.spec))
    return servers.some((server) => isEncrypted(input, server))
      ? [finding('fatal', createMessage('finding.encryption.off'))]
      : []
  if (!isEncryptionPending(input)) return []
  const errors = servers.flatMap((server) => checkServer(input, server))
  const code = servers.length > 1 ? 'finding.encryption.on-several' : 'finding.encryption.on'
  return errors.length > 0 ? errors : [finding('asks', createMessage(code))]
}
