import { createHash } from 'node:crypto'
import {
  type ClusterSpec,
  createMessage,
  type Finding,
  type HostId,
  type Plan,
  type PlanId,
  type PlannerInput,
  type Request,
  type ResolvedConfig,
  type View,
} from '@drover/protocol'
import type { PlanningDeps } from '../../fleet/context.ts'
import { withDiffs } from '../../core/diff/with-diffs.ts'
import { buildPlan, type ResolveOutcome } from '../../core/reconciler/build-plan.ts'
import { withAdminOnlyChanges } from '../../core/planner/admin-only.ts'
import { IMPORTED_BINARY } from '../../core/approval-rights.ts'
import { finding } from '../../core/planner/finding.ts'
import { withCoordinatorLocation } from '../../core/planner/firewall/resolve-firewall.ts'
import { formatSelector } from '../../core/planner/cluster-state/role-candidate.ts'
import {
  resolveConfig,
  type ResolveResult,
  withKeptDatastore,
} from '../../core/planner/resolve/resolve-config.ts'
import type { HostConnection, ResolveInput } from '../../core/planner/cluster-state/resolve-input.ts'
import type { PlanReview } from '../../core/planner/plan-check.ts'
import { newId } from '../../system/ids.ts'
import { isNoOpPlan } from '../../fleet/state/no-op-plan.ts'
import { withHostIncarnation } from '../../fleet/state/host-incarnation.ts'
import { type ClusterRow, planBaseVersionOf } from '../../store/clusters.ts'
import { DRY_RUN, encodePlan, insertPlan, type PlanRow } from '../../store/plans.ts'
import { memberIdsIn } from '../../fleet/state/queries.ts'
import { openOrders } from '../../fleet/state/open-orders.ts'
import { unmapIpv4 } from '../../system/unmap-ipv4.ts'
import { buildPlannerView, type HostScope } from '../../fleet/state/planner-view.ts'
import { withHostReportedCounters, withTokenFindings } from './check-plan-tokens.ts'
import { withSecretFindings, withSecretRevisions } from './plan-secrets.ts'
import {
  findArtifacts,
  findUnlistedBinaries,
  hasUnapprovedBinary,
  unlistedBinaryFinding,
} from '../../hosts/releases/find-artifacts.ts'
import { buildPlannerInput } from '../planner-input.ts'
import { forgetPendingPlans } from '../../fleet/state/pending-plans.ts'
import { secretsRolledBackBy } from '../../fleet/state/secret-revisions.ts'
import { findRenderingChanges } from '../../core/planner/addons/changed-values.ts'
import { noteBackupAges, noteEndingBackups } from '../volumes/backup-notes.ts'

/** A plan's database row and its parsed content. */
export type StoredPlan = { readonly row: PlanRow; readonly plan: Plan }

/** The spec to plan, who requested the plan and from which address, and which hosts it may use. */
export type PlanRequest = Pick<ResolveInput, 'etcdLogs' | 'isRestore'> & {
  readonly spec: ClusterSpec
  readonly by: string
  /**
   * The cluster that `spec` was read from, if any. The plan is out of date once that cluster changes.
   * Defaults to the current cluster.
   */
  readonly base?: ClusterRow
  readonly from?: string
  readonly among?: HostScope
  /** Whether the k3s that already runs on the hosts is to be adopted. */
  readonly isAdoption?: boolean
  /** A dry run can be approved by its ID, but doesn't wait for approval or replace a plan that does. */
  readonly isDryRun?: boolean
  /**
   * Lets a member switch to another IP address if it no longer has its old one. Set when the operator applies
   * the spec, and for `network.followAddresses`.
   */
  readonly followsAddresses?: true
  /** Set for an automatic repair or move, whose plan no operator reviews. */
  readonly unasked?: true | undefined
  /** The hashes of the k3s files, if the hosts have those already. Neither the cache nor the release is asked. */
  readonly artifacts?: ResolvedConfig['artifacts']
  /** Findings from parsing the spec's text. */
  readonly notes?: readonly Finding[]
  readonly review?: PlanReview
  /** The channel or alias by which the spec names its k3s release. Null or omitted if it names an exact tag. */
  readonly versionWord?: string | null | undefined
  /** Set if the spec is rendered from a template. Otherwise the cluster keeps what it has. */
  readonly template?: ResolvedConfig['template']
}

/**
 * Resolves a spec against the current state, and returns the config with its findings. `previous` overrides
 * the cluster's stored config as the starting point.
 */
export const resolveSpec = async (
  context: PlanningDeps,
  options: PlanRequest,
  previous?: ResolvedConfig,
): Promise<ResolveResult & { readonly input: Omit<PlannerInput, 'resolved'> }> => {
  const cluster = context.state.clusters.get(options.spec.cluster)
  const { input: requested, unread } = await inputFor(context, options)
  const input = {
    ...requested,
    spec: withKeptDatastore(options.spec, cluster?.resolved ?? null, requested.view),
  }
  const result = resolveConfig({
    ...input,
    coordinator: context.location,
    callers: options.spec.firewall === undefined ? [] : callersOf(context),
    ...(options.from === undefined ? {} : { operator: unmapIpv4(options.from) }),
    ...startingPoint(context, cluster, previous),
    ...(cluster === undefined ? {} : { approved: cluster.spec }),
    ...(options.isAdoption === true ? { isAdoption: true } : {}),
    followsAddresses: options.followsAddresses,
    unasked: options.unasked,
    etcdLogs: options.etcdLogs,
    isRestore: options.isRestore,
  })
  const resolved = await withSecretRevisions(context, withTemplate(result.resolved, options, cluster), {
    spec: options.spec,
    takesNewValues: options.followsAddresses === true && options.unasked !== true,
  })
  return {
    ...result,
    resolved: withVersionAlias(
      withHostReportedCounters(context, options.spec.cluster, resolved),
      options.versionWord,
    ),
    input,
    findings: [
      ...result.findings,
      ...unread,
      ...findNoAgents(options.spec, result.resolved),
      ...(options.notes ?? []),
    ],
  }
}

const withTemplate = (
  resolved: ResolvedConfig,
  options: PlanRequest,
  cluster: ClusterRow | undefined,
): ResolvedConfig => {
  const template = options.template ?? cluster?.resolved.template
  return template === undefined ? resolved : { ...resolved, template }
}

/**
 * Returns the resolved config that a plan starts from, with the restore counter (incarnation) that the
 * cluster's servers report.
 */
const startingPoint = (
  { state }: PlanningDeps,
  cluster: ClusterRow | undefined,
  previous: ResolvedConfig | undefined,
): { readonly incarnation: number; readonly previous: ResolvedConfig | null } => {
  if (cluster === undefined) return { incarnation: 1, previous: null }
  const { incarnation } = withHostIncarnation(state, cluster)
  return { incarnation, previous: { ...(previous ?? cluster.resolved), incarnation } }
}

/** Warns about an agent selector that matches no host, because it may be misspelt. */
const findNoAgents = ({ agents }: ClusterSpec, { roles, roleChanges }: ResolvedConfig): readonly Finding[] =>
  agents?.select === undefined || Object.values(roles).includes('agent') || roleChanges !== undefined
    ? []
    : [finding('asks', createMessage('finding.no-agents', { selector: formatSelector(agents.select) }))]

const withVersionAlias = (resolved: ResolvedConfig, alias: PlanRequest['versionWord']): ResolvedConfig =>
  typeof alias === 'string' ? { ...resolved, versionWord: alias } : resolved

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
  const { input, resolved, runnersUp, findings } = await resolveSpec(context, options, previous)
  await context.specThread.renderCharts({ spec: input.spec, resolved })
  const config = { ...input, resolved }
  const unlisted = await findUnlistedBinaries(context, config)
  const added = [
    ...unlisted.map(unlistedBinaryFinding),
    ...findRenderingChanges(config, base),
    ...noteBackupAges(context, base, resolved),
    ...noteEndingBackups(context, base, input.spec),
  ]
  const adminOnly = (await hasUnapprovedBinary(context, unlisted)) ? [IMPORTED_BINARY] : []
  const plan = planWithDiffs(context, config, { runnersUp, findings: [...findings, ...added], adminOnly })
  return storePlan(context, withReview(plan, config, options.review), { ...options, base })
}

const withReview = (plan: Plan, input: PlannerInput, review: PlanReview | undefined): Plan =>
  review === undefined ? plan : { ...plan, findings: [...plan.findings, ...review(plan, input)] }

const planWithDiffs = (
  { state }: PlanningDeps,
  input: PlannerInput,
  { adminOnly = [], ...outcome }: ResolveOutcome & { readonly adminOnly?: readonly string[] },
): Plan => {
  const approved = state.clusters.get(input.spec.cluster)
  const plan = withDiffs(buildPlan(input, outcome), input, approved)
  const rolledBack = secretsRolledBackBy(state, plan).map(
    (name) => `the secret ${name} (back to an older value)`,
  )
  return withAdminOnlyChanges(plan, approved, [...adminOnly, ...rolledBack])
}

const callersOf = ({ state: fleet }: PlanningDeps): readonly HostConnection[] =>
  [...fleet.hosts.values()].flatMap(({ id, name, state, address }) => {
    const isAdmitted = state === 'active' || state === 'pending'
    return address === null || !isAdmitted
      ? []
      : [{ id, name, address: unmapIpv4(address), online: fleet.live.get(id)?.online === true }]
  })

/**
 * Options for planning one-time operations such as a restore. `cluster` has the spec and resolved config that
 * apply while they run.
 */
export type RequestPlanOptions = {
  readonly cluster: ClusterRow
  readonly requests: readonly Request[]
  readonly by: string
  readonly findings?: readonly Finding[]
  readonly review?: PlanReview
  /** Use `all` if a host joins the cluster through this plan. */
  readonly hosts?: 'all' | 'members'
  readonly isDryRun?: boolean
}

/** Creates and stores the plan for requests such as deleting or restoring a cluster. */
export const createRequestPlan = async (
  context: PlanningDeps,
  options: RequestPlanOptions,
): Promise<StoredPlan> => {
  const { cluster, requests, by, hosts = 'members', findings = [], isDryRun = false } = options
  const approved = buildPlannerInput(context, cluster.name, { ...cluster, hosts, requests })
  const view = candidates(context, cluster.name, 'all')
  const input = { ...approved, resolved: withCoordinatorLocation({ ...approved, view }, context.location) }
  const plan = planWithDiffs(context, input, { runnersUp: [], findings })
  return storePlan(context, withReview(plan, input, options.review), { by, base: cluster, isDryRun })
}

/** Resolves a spec against the current state without storing anything. */
export const previewResolvedConfig = (
  context: PlanningDeps,
  spec: ClusterSpec,
  scope: HostScope = 'all',
): ResolvedConfig => {
  const cluster = context.state.clusters.get(spec.cluster)
  return resolveConfig({
    ...unresolvedInput(context, { spec, among: scope, artifacts: {} }),
    followsAddresses: true,
    incarnation: cluster?.resolved.incarnation ?? 1,
    previous: cluster?.resolved ?? null,
    ...(cluster === undefined ? {} : { approved: cluster.spec }),
  }).resolved
}

/** Returns the hosts on which a spec would install k3s: new members, and those that change their role. */
export const previewNewMembers = (
  context: PlanningDeps,
  spec: ClusterSpec,
  scope: HostScope = 'all',
): HostId[] => {
  const { roles, roleChanges = {} } = previewResolvedConfig(context, spec, scope)
  return memberIdsIn(roles).filter(
    (id) =>
      Object.hasOwn(roleChanges, id) ||
      (context.state.hosts.get(id)?.facts?.value.facts.k3s ?? null) === null,
  )
}

type UnresolvedInput = Omit<PlannerInput, 'resolved'> & { readonly artifacts: ResolvedConfig['artifacts'] }

const inputFor = async (
  context: PlanningDeps,
  { spec, among: scope = 'all', artifacts: known }: PlanRequest,
): Promise<{ readonly input: UnresolvedInput; readonly unread: readonly Finding[] }> => {
  const { hosts } = candidates(context, spec.cluster, scope)
  const needed = new Set(Object.values(hosts).map((host) => host.arch))
  const { artifacts, findings } =
    known === undefined ? await findArtifacts(context, spec, needed) : { artifacts: known, findings: [] }
  return { input: unresolvedInput(context, { spec, among: scope, artifacts }), unread: findings }
}

const candidates = ({ state, now }: PlanningDeps, cluster: string, scope: HostScope): View => {
  const view = buildPlannerView(state, { cluster, hosts: scope === 'members' ? [] : scope, now: now() })
  if (scope !== 'members') return view
  const members = Object.entries(view.hosts).filter(([, host]) => host.cluster === cluster)
  return { ...view, hosts: Object.fromEntries(members) }
}

const unresolvedInput = (
  context: PlanningDeps,
  { spec, among, artifacts }: Pick<UnresolvedInput, 'spec' | 'artifacts'> & { readonly among: HostScope },
): UnresolvedInput => ({
  now: context.now(),
  spec,
  view: candidates(context, spec.cluster, among),
  requests: [],
  open: openOrders(context.state, spec.cluster),
  waiting: {},
  artifacts,
})

const storePlan = async (
  context: PlanningDeps,
  planned: Plan,
  { by, base, isDryRun }: Pick<PlanRequest, 'by' | 'isDryRun'> & { readonly base: ClusterRow | undefined },
): Promise<StoredPlan> => {
  const plan = await withSecretFindings(context, await withTokenFindings(context, planned))
  const bytes = encodePlan(plan)
  const quiet = isNoOpPlan(context.state, plan) ? 1 : 0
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
