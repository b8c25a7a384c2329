import { createHash } from 'node:crypto'
import {
  canonicalJson,
  type ClusterSpec,
  type Finding,
  type Forecast,
  type ForecastId,
  type HostId,
  type Json,
  type PlanInput,
  type Request,
  say,
  type Settled,
  type View,
} from '@drover/protocol'
import type { Context } from '../context.ts'
import { forecast } from '../core/loop/forecast.ts'
import { finding } from '../core/planner/findings/finding.ts'
import { awaitedOrders } from '../core/planner/requests.ts'
import { selectorText } from '../core/planner/settle/roles/candidate.ts'
import { settle, type SettleResult } from '../core/planner/settle/settle.ts'
import type { Caller } from '../core/planner/settle/settle-input.ts'
import { newId } from '../new-id.ts'
import { isQuiet } from '../world/is-quiet.ts'
import { withHostIncarnation } from '../world/later-incarnation.ts'
import { baseOf, type ClusterRow } from '../store/clusters.ts'
import { type ForecastRow, insertForecast, readPlan } from '../store/forecasts.ts'
import { openOrders } from '../world/world.ts'
import { unmapped } from '../unmapped.ts'
import { viewOf } from '../world/view.ts'
import { withHostHistory, withTokenFinding } from './check-plan-tokens.ts'
import { findArtifacts } from './find-artifacts.ts'

/** A plan's database row and its parsed content. */
export type StoredForecast = { readonly row: ForecastRow; readonly forecast: Forecast }

/** Which hosts a plan may use: the cluster's members and all free hosts, or only its members. */
export type Among = 'all' | 'members'

/** The spec to plan, who requested the plan and from which address, and which hosts it may use. */
export type ForecastAsked = {
  readonly spec: ClusterSpec
  readonly by: string
  /** The cluster as it was when the spec was taken from it. Defaults to the cluster as it is now. */
  readonly base?: ClusterRow
  readonly from?: string
  readonly among?: Among
  /** Whether the k3s that already runs on the hosts is to be adopted. */
  readonly isAdoption?: boolean
  /**
   * Set when the operator applies the spec, which allows a member that lost its address to get another one.
   */
  readonly followsAddresses?: true
  /** Findings from parsing the spec's text. */
  readonly notes?: readonly Finding[]
  /**
   * The channel or alias by which the spec names its k3s release. Null or omitted if it names an exact tag.
   */
  readonly versionWord?: string | null | undefined
}

/**
 * Resolves a spec against the current state, and returns the config with its findings. `previous` overrides
 * the cluster's stored config as the starting point.
 */
export const settleNow = async (
  context: Context,
  about: ForecastAsked,
  previous?: Settled,
): Promise<SettleResult & { readonly input: Omit<PlanInput, 'settled'> }> => {
  const cluster = context.world.clusters.get(about.spec.cluster)
  const { input, unread } = await inputFor(context, about.spec, about.among)
  const result = settle({
    ...input,
    coordinator: context.place,
    callers: callersOf(context),
    ...(about.from === undefined ? {} : { operator: unmapped(about.from) }),
    ...startingPoint(context, cluster, previous),
    ...(cluster === undefined ? {} : { approved: cluster.spec }),
    ...(about.isAdoption === true ? { isAdoption: true } : {}),
    followsAddresses: about.followsAddresses,
  })
  return {
    ...result,
    settled: withWord(withHostHistory(context, about.spec.cluster, result.settled), about.versionWord),
    input,
    findings: [
      ...result.findings,
      ...unread,
      ...findNoAgents(about.spec, result.settled),
      ...(about.notes ?? []),
    ],
  }
}

/**
 * Returns the resolved config that a plan starts from, in the incarnation that the cluster's servers are in.
 */
const startingPoint = (
  { world }: Context,
  cluster: ClusterRow | undefined,
  previous: Settled | undefined,
): { readonly incarnation: number; readonly previous: Settled | null } => {
  if (cluster === undefined) return { incarnation: 1, previous: null }
  const { incarnation } = withHostIncarnation(world, cluster)
  return { incarnation, previous: { ...(previous ?? cluster.settled), incarnation } }
}

/** Warns about an agent selector that matches no host, because it may be misspelt. */
const findNoAgents = ({ agents }: ClusterSpec, { roles }: Settled): readonly Finding[] =>
  agents?.select === undefined || Object.values(roles).includes('agent')
    ? []
    : [finding('asks', say('finding.no-agents', { selector: selectorText(agents.select) }))]

const withWord = (settled: Settled, word: ForecastAsked['versionWord']): Settled =>
  typeof word === 'string' ? { ...settled, versionWord: word } : settled

/**
 * Predicts the whole run for a spec, stores the plan's exact bytes and returns it. `previous` is as in {@link
 * resolveSpec}.
 */
export const makeForecast = async (
  context: Context,
  about: ForecastAsked,
  previous?: Settled,
): Promise<StoredForecast> => {
  const base = about.base ?? context.world.clusters.get(about.spec.cluster)
  const { input, settled, runnersUp, findings } = await settleNow(context, about, previous)
  await context.specThread.renderCharts({ spec: about.spec, settled })
  return store(context, forecast({ ...input, settled }, { runnersUp, findings }), { by: about.by, base })
}

const callersOf = ({ world }: Context): readonly Caller[] =>
  [...world.hosts.values()].flatMap(({ id, name, state, address }) => {
    const isHeard = state === 'active' || state === 'pending'
    return address === null || !isHeard
      ? []
      : [{ id, name, address: unmapped(address), online: world.live.get(id)?.online === true }]
  })

/**
 * Options for planning requests. `cluster` has the spec and resolved config that apply while they are
 * executed.
 */
export type RequestForecast = {
  readonly cluster: ClusterRow
  readonly requests: readonly Request[]
  readonly by: string
  readonly findings?: readonly Finding[]
  /** Use `all` if a host joins the cluster through this plan. */
  readonly hosts?: 'all' | 'members'
}

/** Creates and stores the plan for requests such as deleting or restoring a cluster. */
export const forecastRequest = async (context: Context, about: RequestForecast): Promise<StoredForecast> => {
  const { cluster, requests, by, hosts = 'members', findings = [] } = about
  const input = planInput(context, cluster.name, {
    spec: cluster.spec,
    settled: cluster.settled,
    hosts,
    requests,
  })
  return store(context, forecast(input, { runnersUp: [], findings }), { by, base: cluster })
}

/** Resolves a spec against the current state without storing anything. */
export const draft = (context: Context, spec: ClusterSpec, among: Among = 'all'): Settled => {
  const cluster = context.world.clusters.get(spec.cluster)
  return settle({
    ...unsettled(context, { spec, among, artifacts: {} }),
    followsAddresses: true,
    incarnation: cluster?.settled.incarnation ?? 1,
    previous: cluster?.settled ?? null,
    ...(cluster === undefined ? {} : { approved: cluster.spec }),
  }).settled
}

/** Returns the hosts that a spec would give a role and that have no Drover-managed k3s yet. */
export const draftMembers = (context: Context, spec: ClusterSpec, among: Among = 'all'): HostId[] =>
  (Object.keys(draft(context, spec, among).roles) as HostId[]).filter(
    (id) => (context.world.hosts.get(id)?.facts?.value.facts.k3s ?? null) === null,
  )

type Unsettled = Omit<PlanInput, 'settled'> & { readonly artifacts: Settled['artifacts'] }

const inputFor = async (
  context: Context,
  spec: ClusterSpec,
  among: Among = 'all',
): Promise<{ readonly input: Unsettled; readonly unread: readonly Finding[] }> => {
  const { hosts } = candidates(context, spec.cluster, among)
  const needed = new Set(Object.values(hosts).map((host) => host.arch))
  const { artifacts, findings } = await findArtifacts(context, spec, needed)
  return { input: unsettled(context, { spec, among, artifacts }), unread: findings }
}

const candidates = ({ world, now }: Context, cluster: string, among: Among): View => {
  const view = viewOf(world, { cluster, hosts: 'all', now: now() })
  if (among === 'all') return view
  const members = Object.entries(view.hosts).filter(([, host]) => host.cluster === cluster)
  return { ...view, hosts: Object.fromEntries(members) }
}

const unsettled = (
  context: Context,
  { spec, among, artifacts }: Pick<Unsettled, 'spec' | 'artifacts'> & { readonly among: Among },
): Unsettled => ({
  now: context.now(),
  spec,
  view: candidates(context, spec.cluster, among),
  requests: [],
  open: openOrders(context.world, spec.cluster),
  waiting: {},
  artifacts,
})

/** Builds the planner's input for a resolved cluster from the current state. */
export const planInput = (
  context: Context,
  cluster: string,
  about: {
    readonly spec: ClusterSpec
    readonly settled: Settled
    readonly hosts: 'all' | 'members'
    readonly requests: readonly Request[]
  },
): PlanInput => {
  const { world, now } = context
  return {
    now: now(),
    spec: about.spec,
    settled: about.settled,
    view: viewOf(world, { cluster, hosts: about.hosts, now: now() }),
    requests: about.requests,
    open: awaitedOrders(openOrders(world, cluster), about.requests),
    waiting: Object.fromEntries(world.waiting.get(cluster) ?? []),
  }
}

const store = async (
  context: Context,
  planned: Forecast,
  { by, base }: { readonly by: string; readonly base: ClusterRow | undefined },
): Promise<StoredForecast> => {
  const content = await withTokenFinding(context, planned)
  const bytes = Buffer.from(canonicalJson(content as unknown as Json))
  const row: ForecastRow = {
    id: newId('fc') as ForecastId,
    cluster: content.cluster,
    hash: createHash('sha256').update(bytes).digest('hex'),
    bytes,
    created_at: context.now(),
    created_by: by,
    approved_at: null,
    approved_by: null,
    base: baseOf(base),
    quiet: isQuiet(context.world, content) ? 1 : 0,
  }
  await insertForecast(context.db, row)
  return { row, forecast: content }
}

export const readContent = (row: ForecastRow): Forecast => readPlan(row)

/** Returns the hosts that have a role in a plan. */
export const hostsOf = (content: Forecast): HostId[] => Object.keys(content.settled.roles) as HostId[]
