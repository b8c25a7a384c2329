import {
  createMessage,
  DroverError,
  type Finding,
  formatMessage,
  type Plan,
  type PlannerInput,
  type ResolvedConfig,
  type RotatableCredential,
} from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { withConfirmedIncarnation } from '../../core/planner/cluster-state/confirmed-servers.ts'
import {
  hostsWithClusterTokens,
  type NamedClusterConfig,
  type TokenHolder,
  withReportedRotations,
} from '../../hosts/orders/token-holders.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { serverIdsIn } from '../../fleet/state/queries.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { requiredTokenNames } from '../../hosts/orders/secrets/cluster-tokens.ts'
import { explainUnknownToken, findHostWithUnknownToken } from '../../hosts/orders/secrets/missing-tokens.ts'
import { finding } from '../../core/planner/finding.ts'
import { findRestoreConflicts } from './restore-conflicts.ts'

type Deps = Pick<Context, 'db' | 'state' | 'keys'>

/**
 * Returns the hosts that already run a cluster that is missing from the database, because it was created
 * after the database backup.
 */
const membersOfUnknownCluster = ({ state }: Deps, plan: NamedClusterConfig): readonly TokenHolder[] =>
  state.clusters.has(plan.name) ? [] : hostsWithClusterTokens(state, plan)

/**
 * If the database doesn't know the cluster, raises the config's restore and rotation counters to those that
 * its hosts report.
 */
export const withHostReportedCounters = (
  context: Deps,
  input: Pick<PlannerInput, 'spec' | 'view'>,
  chosen: ResolvedConfig,
): ResolvedConfig => {
  const name = input.spec.cluster
  if (context.state.clusters.has(name)) return chosen
  const resolved = withConfirmedIncarnation(input, chosen)
  return withReportedRotations(
    resolved,
    membersOfUnknownCluster(context, { name, resolved }).map(({ held }) => held),
  )
}

/** A deletion and a shutdown neither write a token nor start k3s. */
const isExempt = (state: FleetState, { requests }: Plan): boolean =>
  requests.some((id) => ['delete-cluster', 'shutdown'].includes(state.requests.get(id)?.kind ?? ''))

/** No server is left to tell its tokens, and the restore gives the agents those of the snapshot. */
const replacesAllServers = (
  state: FleetState,
  { resolved: before }: ClusterRow,
  { resolved }: Plan,
): boolean =>
  resolved.incarnation > before.incarnation &&
  serverIdsIn(before.roles).every((id) => state.live.get(id)?.online !== true)

const tokenFinding = async (context: Deps, plan: Plan): Promise<Finding | null> => {
  const { cluster: name, resolved } = plan
  const { state } = context
  const member = membersOfUnknownCluster(context, { name, resolved })[0]?.host.name
  if (member !== undefined)
    return finding('note', createMessage('finding.tokens-kept', { cluster: name, host: member }))
  const cluster = state.clusters.get(name)
  if (cluster === undefined || isExempt(state, plan) || replacesAllServers(state, cluster, plan)) return null
  const host = await findHostWithUnknownToken(context, cluster)
  return host === null ? null : finding('fatal', explainUnknownToken(context, cluster, host))
}

/**
 * Adds a fatal finding to a plan if the hosts use tokens that the coordinator lacks, or have been through a
 * snapshot restore that it doesn't know of or that is unfinished.
 */
export const withTokenFindings = async (context: Deps, plan: Plan): Promise<Plan> => {
  const found = await tokenFinding(context, plan)
  const added = [
    ...(found === null ? [] : [found]),
    ...(isExempt(context.state, plan) ? [] : findRestoreConflicts(context.state, plan)),
  ]
  return added.length === 0 ? plan : { ...plan, findings: [...plan.findings, ...added] }
}

/**
 * Whether a plan would undo a token or key rotation. Snapshot restores may do so, and are recognised by their
 * changed restore counter (incarnation).
 */
const undoesRotation = ({ state }: Deps, { cluster, resolved }: Plan): boolean => {
  const stored = state.clusters.get(cluster)?.resolved
  if (stored?.incarnation !== resolved.incarnation) return false
  return Object.entries(stored.rotated ?? {}).some(
    ([kind, count]) =>
      kind !== 'encryption' && count > (resolved.rotated?.[kind as RotatableCredential] ?? 0),
  )
}

/**
 * Returns the names of the tokens to generate when a plan is approved, or none if the cluster already runs
 * with its own. Throws forecast.stale if the plan would replace a host's token with an older or a newly
 * generated one.
 */
export const tokensToGenerate = async (context: Deps, plan: Plan): Promise<readonly string[]> => {
  const found = await tokenFinding(context, plan)
  if (found?.level === 'fatal') throw new DroverError('forecast.stale', formatMessage(found.said))
  if (undoesRotation(context, plan))
    throw new DroverError(
      'forecast.stale',
      `tokens or keys of ${plan.cluster} were rotated after this plan was made`,
    )
  return found === null && !isExempt(context.state, plan) ? requiredTokenNames(plan.resolved) : []
}
