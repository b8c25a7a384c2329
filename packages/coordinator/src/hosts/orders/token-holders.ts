import {
  type CredentialGenerations,
  type RotationCounts,
  type ResolvedConfig,
  type ReportedFacts,
  isBelowFloor,
} from '@drover/protocol'
import {
  DATASTORE_CREDENTIAL_KINDS,
  DATASTORE_CREDENTIALS,
} from '../../core/planner/desired-state/rotation.ts'
import type { HostRow } from '../../store/hosts.ts'
import { isCloned, memberHostsOf } from '../../fleet/state/queries.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

/** The name and resolved config of a cluster, or of a plan for one. */
export type NamedClusterConfig = { readonly name: string; readonly resolved: ResolvedConfig }

/** A host on which k3s has run for a cluster, and the revisions of the tokens and keys that it has. */
export type TokenHolder = {
  readonly host: HostRow
  readonly role: 'server' | 'agent'
  readonly held: CredentialGenerations
  readonly isOnline: boolean
  readonly isRunning: boolean
}

const isOnline = ({ live }: FleetState, { id }: HostRow): boolean => live.get(id)?.online === true

const revisionsIn = (config: ReportedFacts['config']): CredentialGenerations => config?.held ?? {}

const holderOf = (
  state: FleetState,
  host: HostRow,
  { name, resolved }: NamedClusterConfig,
): readonly TokenHolder[] => {
  if (host.facts === null || isCloned(host)) return []
  const { claim, k3s, config } = host.facts.value.facts
  if (claim === null || k3s === null || !k3s.wasActive) return []
  const isMember = claim.cluster === name && claim.incarnation === resolved.incarnation
  const holder = {
    host,
    role: k3s.role,
    held: revisionsIn(config),
    isOnline: isOnline(state, host),
    isRunning: k3s.state === 'active',
  }
  return isMember && k3s.role === resolved.roles[host.id] ? [holder] : []
}

/**
 * Returns the hosts whose reports show which tokens a cluster uses: normally its servers. Agent nodes count
 * only while no server is connected, because one may be left over from an earlier cluster of the same name.
 */
export const hostsWithClusterTokens = (
  state: FleetState,
  cluster: NamedClusterConfig,
): readonly TokenHolder[] => {
  const { roles } = cluster.resolved
  const members = memberHostsOf(state, roles)
  const servers = members.filter(({ id }) => roles[id] === 'server')
  const hasServer = servers.some((host) => isOnline(state, host))
  return (hasServer ? servers : members).flatMap((host) => holderOf(state, host, cluster))
}

/** Whether a host is a connected server that can run the `tokens.read` step. */
export const canReportTokens = (holder: TokenHolder): boolean =>
  holder.role === 'server' && holder.isOnline && !isBelowFloor(holder.host)

/**
 * Raises the config's rotation counts to match the token and key revisions that the hosts report. No count is
 * ever lowered.
 */
export const withReportedRotations = (
  resolved: ResolvedConfig,
  all: readonly CredentialGenerations[],
): ResolvedConfig => {
  const kinds = [
    ...DATASTORE_CREDENTIAL_KINDS.map((kind) => [kind, DATASTORE_CREDENTIALS[kind].stages] as const),
    ['agent-token', 1] as const,
  ]
  const ahead = kinds
    .map(
      ([kind, stages]) =>
        [kind, Math.ceil(Math.max(0, ...all.map((held) => held[kind] ?? 0)) / stages)] as const,
    )
    .filter(([kind, count]) => count > (resolved.rotated?.[kind] ?? 0))
  const rotated: RotationCounts = { ...resolved.rotated, ...Object.fromEntries(ahead) }
  return ahead.length === 0 ? resolved : { ...resolved, rotated }
}
