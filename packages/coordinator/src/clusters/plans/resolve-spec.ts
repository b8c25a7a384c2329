import {
  type ClusterSpec,
  createMessage,
  type Finding,
  firewallOf,
  type HostId,
  type PlannerInput,
  type RequestParams,
  type ResolvedConfig,
  type View,
} from '@drover/protocol'
import type { PlanningDeps } from '../../fleet/context.ts'
import { finding } from '../../core/planner/finding.ts'
import { formatSelector } from '../../core/planner/cluster-state/role-candidate.ts'
import {
  resolveConfig,
  type ResolveResult,
  withKeptDatastore,
} from '../../core/planner/resolve/resolve-config.ts'
import { type RenumberedSpec, renumberSpec } from '../../core/planner/addresses/renumber-spec.ts'
import type { HostConnection, ResolveInput } from '../../core/planner/cluster-state/resolve-input.ts'
import type { PlanReview } from '../../core/planner/plan-check.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { memberIdsIn } from '../../fleet/state/queries.ts'
import { openOrders } from '../open-orders.ts'
import { unmapIpv4 } from '../../system/unmap-ipv4.ts'
import { buildPlannerView, type HostScope } from '../../fleet/state/planner-view.ts'
import { withHostReportedCounters } from './check-plan-tokens.ts'
import { readGoal } from './read-goal.ts'
import { withSecretRevisions } from './plan-secrets.ts'
import { checkLostFiles } from '../../core/planner/upgrade/check-lost-files.ts'
import { findArtifacts } from '../../hosts/releases/find-artifacts.ts'
import { quorumOfCluster } from '../../fleet/state/quorum.ts'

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
   * Lets a member switch to another IP address if it no longer has its old one, and the spec's addresses
   * follow. Set when the operator applies the spec or replaces a host, and for `network.followAddresses`.
   */
  readonly followsAddresses?: true
  /** Set when a user applies a spec. Only then does a member leave because its labels have changed. */
  readonly followsLabels?: boolean
  /** Set if the plan only moves or replaces hosts. It then leaves an unfinished spec to that spec's own run. */
  readonly isUpkeep?: true
  /** Set for an automatic repair or move, whose plan no operator reviews. */
  readonly unasked?: true | undefined
  /** Set if the spec was approved before. An existing cluster then gets no default that it doesn't have yet. */
  readonly keepsDefaults?: boolean | undefined
  /** The hashes of the k3s files, if the hosts have those already. Neither the cache nor the release is asked. */
  readonly artifacts?: ResolvedConfig['artifacts']
  /** Findings from parsing the spec's text. */
  readonly notes?: readonly Finding[]
  /** Returns findings about the spec once it has its defaults. */
  readonly checkCompleted?: (spec: ClusterSpec) => readonly Finding[]
  readonly review?: PlanReview
  /** Makes it the plan of a recovery, and returns what becomes of the claims with the resolved config. */
  readonly recover?: (target: Pick<PlannerInput, 'spec' | 'resolved'>) => Promise<RequestParams<'recover'>>
  /** Returns the resolved config with the moves that save the cluster's data, and what it would still lose. */
  readonly protect?: (
    target: Pick<PlannerInput, 'spec' | 'resolved'>,
  ) => Promise<Pick<ResolveResult, 'resolved' | 'findings'>>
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
  const goal = await readGoal(context, options.spec.cluster, options)
  const { input: requested, unread } = await inputFor(
    context,
    options,
    goal.isUpkeepAlone ? cluster : undefined,
  )
  const renumbered = withNewAddresses(context, options, previous)
  const input = {
    ...requested,
    spec: withKeptDatastore(renumbered.spec, cluster?.resolved ?? null, requested.view),
  }
  const result = resolveConfig({
    ...input,
    coordinator: context.location,
    callers: firewallOf(options.spec) === undefined ? [] : callersOf(context),
    ...(options.from === undefined ? {} : { operator: unmapIpv4(options.from) }),
    ...startingPoint(context, cluster, renumbered.previous),
    ...(options.isAdoption === true ? { isAdoption: true } : {}),
    goal: options.isRestore === true ? undefined : goal,
    followsAddresses: options.followsAddresses,
    keepsRelabelled: options.followsLabels !== true,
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
    resolved: withVersionAlias(withHostReportedCounters(context, input, resolved), options.versionWord),
    input,
    findings: [
      ...renumbered.findings,
      ...result.findings,
      ...unread,
      ...findNoAgents(options.spec, result.resolved),
      ...(options.notes ?? []),
    ],
  }
}

/** Returns the spec with the addresses that follow from its hosts' moves, if the plan may move hosts. */
export const withNewAddresses = (
  context: PlanningDeps,
  { spec, from, unasked, followsAddresses }: PlanRequest,
  previous?: ResolvedConfig,
): Omit<RenumberedSpec, 'previous'> & { readonly previous: ResolvedConfig | undefined } => {
  const cluster = context.state.clusters.get(spec.cluster)
  if (cluster === undefined || followsAddresses !== true) return { spec, previous, findings: [] }
  return renumberSpec({
    spec,
    approved: cluster.spec,
    previous: previous ?? cluster.resolved,
    view: candidateViewOf(context, spec.cluster, 'members'),
    now: context.now(),
    unasked,
    operator: from === undefined ? undefined : unmapIpv4(from),
  })
}

const withTemplate = (
  resolved: ResolvedConfig,
  options: PlanRequest,
  cluster: ClusterRow | undefined,
): ResolvedConfig => {
  const template = options.template ?? cluster?.resolved.template
  return template === undefined ? resolved : { ...resolved, template }
}

const startingPoint = (
  { state, now }: PlanningDeps,
  cluster: ClusterRow | undefined,
  previous = cluster?.resolved,
): Pick<ResolveInput, 'incarnation' | 'previous' | 'approved' | 'quorum'> => ({
  incarnation: previous?.incarnation ?? 1,
  previous: previous ?? null,
  ...(cluster && { approved: cluster.spec, quorum: quorumOfCluster(state, cluster, now()) }),
})

/** Warns about an agent selector that matches no host, because it may be misspelt. */
const findNoAgents = ({ agents }: ClusterSpec, { roles, roleChanges }: ResolvedConfig): readonly Finding[] =>
  agents?.select === undefined || Object.values(roles).includes('agent') || roleChanges !== undefined
    ? []
    : [finding('asks', createMessage('finding.no-agents', { selector: formatSelector(agents.select) }))]

const withVersionAlias = (resolved: ResolvedConfig, alias: PlanRequest['versionWord']): ResolvedConfig =>
  typeof alias === 'string' ? { ...resolved, versionWord: alias } : resolved

const callersOf = ({ state: fleet }: PlanningDeps): readonly HostConnection[] =>
  [...fleet.hosts.values()].flatMap(({ id, name, state, address }) => {
    const isAdmitted = state === 'active' || state === 'pending'
    return address === null || !isAdmitted
      ? []
      : [{ id, name, address: unmapIpv4(address), online: fleet.live.get(id)?.online === true }]
  })

/** Returns the input for resolving a spec as `drover apply` does, but without its k3s files. */
export const previewInputOf = (
  context: PlanningDeps,
  spec: ClusterSpec,
  scope: HostScope = 'all',
): ResolveInput => ({
  ...unresolvedInput(context, { spec, among: scope, artifacts: {} }),
  ...startingPoint(context, context.state.clusters.get(spec.cluster)),
  coordinator: context.location,
  followsAddresses: true,
})

/** Resolves a spec against the current state without storing anything. */
export const previewResolvedConfig = (
  context: PlanningDeps,
  spec: ClusterSpec,
  scope?: HostScope,
): ResolvedConfig => resolveConfig(previewInputOf(context, spec, scope)).resolved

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

/** `pinned` is a cluster whose hashes serve if they are enough, because its release may be out of reach. */
const inputFor = async (
  context: PlanningDeps,
  { spec, among: scope = 'all', artifacts: given }: PlanRequest,
  pinned: ClusterRow | undefined,
): Promise<{ readonly input: UnresolvedInput; readonly unread: readonly Finding[] }> => {
  const { hosts } = candidateViewOf(context, spec.cluster, scope)
  const needed = new Set(Object.values(hosts).map((host) => host.arch))
  const kept = pinned?.resolved.artifacts
  const known = given ?? (kept && [...needed].every((arch) => arch in kept) ? kept : undefined)
  const { artifacts, findings, lost } =
    known === undefined
      ? await findArtifacts(context, spec, needed)
      : { artifacts: known, findings: [], lost: [] }
  const input = unresolvedInput(context, { spec, among: scope, artifacts })
  return { input, unread: [...findings, ...checkLostFiles(input, lost)] }
}

export const candidateViewOf = ({ state, now }: PlanningDeps, cluster: string, scope: HostScope): View => {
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
  view: candidateViewOf(context, spec.cluster, among),
  requests: [],
  open: openOrders(context.state, spec.cluster),
  waiting: {},
  artifacts,
})
