import {
  type ClusterSpec,
  compareK3sVersions,
  createMessage,
  type Finding,
  parseK3sVersion,
  type PlannerInput,
  type ResolvedConfig,
} from '@drover/protocol'
import { isDropInChanged } from '../cluster-state/host-state.ts'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import {
  hasEncryptionFlag,
  isEncryptionPending,
  wantsEncryption,
} from '../desired-state/secrets-encryption.ts'
import { finding } from '../finding.ts'
import { restoreRequestOf } from '../requests.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import type { ApprovedConfig } from '../desired-state/addon-file.ts'

/** The first release of each minor version that can turn encryption on in a running cluster. */
const firstCapableRelease = (version: string): string => {
  const minor = parseK3sVersion(version)[1]
  return minor < 34 ? 'v1.33.10+k3s1' : minor === 34 ? 'v1.34.6+k3s1' : 'v1.35.3+k3s1'
}

const checkServer = (input: PlannerInput, server: Member): readonly Finding[] => {
  const have = server.own.k3s?.runs ?? server.own.binary?.version ?? input.spec.k3s.version
  const from = firstCapableRelease(have)
  return compareK3sVersions(have, from) < 0
    ? [finding('fatal', createMessage('finding.encryption.old-k3s', { have, from }))]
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

const runsUnencrypted = ({ previous, view }: ResolveInput): boolean => {
  const server = previous === null ? undefined : view.hosts[previous.seed]
  if (server?.own.k3s?.wasActive !== true || server.own.config === null) return false
  return !isDropInChanged(server) && !hasEncryptionFlag(server.own.config.text)
}

/**
 * Returns the rotation counts. `encryption` is 1 once encryption is turned on in a cluster that has run
 * without it.
 */
export const resolveRotationCounts = (input: ResolveInput): Pick<ResolvedConfig, 'rotated'> => {
  const { encryption, ...others } = input.previous?.rotated ?? {}
  const isTurnedOn = wantsEncryption(input.spec) && (encryption === 1 || runsUnencrypted(input))
  const rotated = isTurnedOn ? { ...others, encryption: 1 } : others
  return Object.keys(rotated).length === 0 ? {} : { rotated }
}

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
    // Set `encryption` even if it is 0, because a host keeps its recorded generations unless an order
    // replaces them.
    resolved: { ...resolved, rotated: { ...resolved.rotated, encryption: Number(wasEncrypted) } },
    findings: [
      finding(
        'asks',
        createMessage(wasEncrypted ? 'finding.encryption.restored-on' : 'finding.encryption.restored-off'),
      ),
    ],
  }
}
