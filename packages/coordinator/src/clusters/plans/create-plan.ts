import { createHash } from 'node:crypto'
import type { Finding, HostId, Plan, PlanId, PlannerInput, Request, ResolvedConfig } from '@drover/protocol'
import { pendingVolumeRestoreOf } from '../../backups/volumes/pending-restore.ts'
import type { PlanningDeps } from '../../fleet/context.ts'
import { withDiffs } from '../../core/diff/with-diffs.ts'
import { buildPlan, type ResolveOutcome } from '../../core/reconciler/build-plan.ts'
import { IMPORTED_BINARY, withAdminOnlyChanges } from '../../core/planner/admin-only.ts'
import { withCoordinatorLocation } from '../../core/planner/firewall/resolve-firewall.ts'
import type { PlanReview } from '../../core/planner/plan-check.ts'
import { newId } from '../../system/ids.ts'
import { isNoOpPlan } from './no-op-plan.ts'
import { type ClusterRow, planBaseVersionOf } from '../../store/clusters.ts'
import { DRY_RUN, encodePlan, insertPlan, type PlanRow } from '../../store/plans.ts'
import { memberIdsIn } from '../../fleet/state/queries.ts'
import { withTokenFindings } from './check-plan-tokens.ts'
import { withSecretFindings } from './plan-secrets.ts'
import { withSnapshotFindings } from './snapshot-findings.ts'
import {
  findUnlistedBinaries,
  hasUnapprovedBinary,
  unlistedBinaryFinding,
} from '../../hosts/releases/find-artifacts.ts'
import { withRemovalFacts } from '../maintenance/maintenance-facts.ts'
import { buildPlannerInput } from '../planner-input.ts'
import { forgetPendingPlans } from '../../fleet/state/pending-plans.ts'
import { secretsRolledBackBy } from '../../fleet/state/secret-revisions.ts'
import { findRenderingChanges } from '../../core/planner/addons/changed-values.ts'
import {
  noteBackupAges,
  noteEndingBackups,
  noteNewDumps,
  noteExpiringBackups,
} from '../volumes/backup-notes.ts'
import { noteMissingRestic } from '../volumes/missing-restic.ts'
import { type PlanRequest, resolveSpec, candidateViewOf } from './resolve-spec.ts'
import { noteInterruptions } from './other-runs.ts'
import { readSurroundings } from './surroundings.ts'

/** A plan's database row and its parsed content. */
export type StoredPlan = { readonly row: PlanRow; readonly plan: Plan }

/** A spec that has errors already may remove hosts only by mistake, so nothing is asked about their data. */
const resolveProtected: typeof resolveSpec = async (context, options, previous) => {
  const result = await resolveSpec(context, options, previous)
  if (options.protect === undefined || result.findings.some(({ level }) => level === 'fatal')) return result
  const { resolved, findings } = await options.protect({ spec: result.input.spec, resolved: result.resolved })
  return { ...result, resolved, findings: [...result.findings, ...findings] }
}

/**
 * Computes every step needed to reach a spec, stores the plan's exact bytes and returns it. `previous`
 * overrides the cluster's stored config as the starting point.
 */
export const createPlan = async (
  context: PlanningDeps,
  options: PlanRequest,
  previous?: ResolvedConfig,
): Promise<StoredPlan> => {
  const base = options.base ?? context.state.clusters.get(options.spec.cluster)
  const { input, resolved, runnersUp, findings } = await resolveProtected(context, options, previous)
  await context.specThread.renderCharts({ spec: input.spec, resolved })
  const config = { ...input, resolved, ...pendingVolumeRestoreOf(context.state, { ...input, resolved }) }
  const unlisted = await findUnlistedBinaries(context, config)
  const recovery = await options.recover?.(config)
  const added = [
    ...unlisted.map(unlistedBinaryFinding),
    ...findRenderingChanges(config, base),
    ...(recovery === undefined ? noteBackupAges(context, base, resolved) : []),
    ...noteInterruptions(context.state, input.spec.cluster, {
      kind: resolved.upkeep?.isAlone === true ? 'upkeep' : 'spec',
      isRecovery: recovery !== undefined,
    }),
    ...noteEndingBackups(context, base, input.spec),
    ...noteNewDumps(context, base, input.spec),
    ...noteExpiringBackups(context, base, input.spec),
    ...(await noteMissingRestic(context, config)),
  ]
  const adminOnly = (await hasUnapprovedBinary(context, unlisted)) ? [IMPORTED_BINARY] : []
  const plan = await planWithDiffs(context, config, {
    runnersUp,
    findings: [...findings, ...added],
    adminOnly,
    recovery,
  })
  return storePlan(context, withReview(plan, config, options.review), {
    ...options,
    base,
  })
}

const withReview = (plan: Plan, input: PlannerInput, review: PlanReview | undefined): Plan =>
  review === undefined ? plan : { ...plan, findings: [...plan.findings, ...review(plan, input)] }

const planWithDiffs = async (
  context: PlanningDeps,
  input: PlannerInput,
  {
    adminOnly,
    recovery,
    ...outcome
  }: ResolveOutcome & { readonly adminOnly: readonly string[]; readonly recovery: Plan['recovery'] },
): Promise<Plan> => {
  const { state } = context
  const approved = state.clusters.get(input.spec.cluster)
  const surroundings = await readSurroundings(context, input, recovery)
  const built = buildPlan(withRemovalFacts(state, input, input.now), outcome, surroundings)
  const plan = withDiffs({ ...built, ...(recovery && { recovery }) }, input, approved)
  const rolledBack = secretsRolledBackBy(state, plan).map(
    (name) => `the secret ${name} (back to an older value)`,
  )
  return withAdminOnlyChanges(plan, approved, [...adminOnly, ...rolledBack])
}

/**
 * Options for planning one-time operations such as a restore. `cluster` has the spec and resolved config that
 * apply while they run.
 */
export type RequestPlanOptions = Pick<PlanRequest, 'by' | 'review' | 'isDryRun' | 'isUpkeep'> & {
  readonly cluster: ClusterRow
  readonly requests: readonly Request[]
  readonly findings?: readonly Finding[]
  /** Use `all` if a host joins the cluster through this plan. */
  readonly hosts?: 'all' | 'members'
  /** What it changes that only an admin may approve. */
  readonly adminOnly?: readonly string[]
  readonly recovery?: Plan['recovery']
}

/** Upkeep that its own run has left unfinished goes first in any other. */
const withUpkeepAlone = (resolved: ResolvedConfig, isAlone: true | undefined): ResolvedConfig => {
  if (resolved.upkeep === undefined) return resolved
  const { isAlone: _before, ...upkeep } = resolved.upkeep
  return { ...resolved, upkeep: { ...upkeep, ...(isAlone && { isAlone }) } }
}

/** Creates and stores the plan for requests such as deleting or restoring a cluster. */
export const createRequestPlan = async (
  context: PlanningDeps,
  options: RequestPlanOptions,
): Promise<StoredPlan> => {
  const { cluster, requests, by, hosts = 'members', findings = [], isDryRun = false, recovery } = options
  const approved = buildPlannerInput(context, cluster.name, { ...cluster, hosts, requests })
  const view = candidateViewOf(context, cluster.name, 'all')
  const resolved = withCoordinatorLocation({ ...approved, view }, context.location)
  const input = { ...approved, resolved: withUpkeepAlone(resolved, options.isUpkeep) }
  const plan = await planWithDiffs(context, input, {
    runnersUp: [],
    findings,
    adminOnly: options.adminOnly ?? [],
    recovery,
  })
  return storePlan(context, withReview(plan, input, options.review), {
    by,
    base: cluster,
    isDryRun,
  })
}

const storePlan = async (
  context: PlanningDeps,
  planned: Plan,
  { by, base, isDryRun }: Pick<PlanRequest, 'by' | 'isDryRun'> & { readonly base: ClusterRow | undefined },
): Promise<StoredPlan> => {
  const checked = await withSecretFindings(context, await withTokenFindings(context, planned))
  const plan = withSnapshotFindings(context.state, checked)
  const bytes = encodePlan(plan)
  const hasErrors = plan.findings.some(({ level }) => level === 'fatal')
  const quiet = hasErrors || isNoOpPlan(context.state, plan) ? 1 : 0
  const row: PlanRow = {
    id: newId('fc') as PlanId,
    cluster: plan.cluster,
    hash: createHash('sha256').update(bytes).digest('hex'),
    bytes,
    created_at: context.now(),
    created_by: by,
    approved_at: null,
    approved_by: null,
    base: planBaseVersionOf(base),
    quiet: isDryRun === true ? DRY_RUN : quiet,
  }
  await insertPlan(context.db, row)
  forgetPendingPlans(context.state)
  return { row, plan }
}

/** Returns the hosts that have a role in a plan. */
export const hostsInPlan = (plan: Plan): HostId[] => memberIdsIn(plan.resolved.roles)
