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

/** A stored forecast beside its parsed content. */
export type StoredForecast = { readonly row: ForecastRow; readonly forecast: Forecast }

/** The hosts that a plan may use: all that are free too, or only those that the cluster has already. */
export type Among = 'all' | 'members'

/** A spec, who wants it planned, from which address, and among which hosts. */
export type ForecastAsked = {
  readonly spec: ClusterSpec
  readonly by: string
  /** The cluster that the spec was taken from, as it was then; by default, the cluster as it is now. */
  readonly base?: ClusterRow
  readonly from?: string
  readonly among?: Among
  /** The k3s that runs on its hosts is to be taken over. */
  readonly isAdoption?: boolean
  /** A person applies the spec: a member that has lost its address may get another one. */
  readonly followsAddresses?: true
  /** What is known of the spec's text. */
  readonly notes?: readonly Finding[]
  /** The word by which the spec names its release; null or absent: it has a tag. */
  readonly versionWord?: string | null | undefined
}

/**
 * What would be chosen for a spec now, with what speaks against it; `previous`: what was chosen before, where
 * that is not all that the cluster has.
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

/** The choices that a plan starts from, in the incarnation that the cluster's servers are in. */
const startingPoint = (
  { world }: Context,
  cluster: ClusterRow | undefined,
  previous: Settled | undefined,
): { readonly incarnation: number; readonly previous: Settled | null } => {
  if (cluster === undefined) return { incarnation: 1, previous: null }
  const { incarnation } = withHostIncarnation(world, cluster)
  return { incarnation, previous: { ...(previous ?? cluster.settled), incarnation } }
}

/** A selector that no host fits may only be misspelt. */
const findNoAgents = ({ agents }: ClusterSpec, { roles }: Settled): readonly Finding[] =>
  agents?.select === undefined || Object.values(roles).includes('agent')
    ? []
    : [finding('asks', say('finding.no-agents', { selector: selectorText(agents.select) }))]

const withWord = (settled: Settled, word: ForecastAsked['versionWord']): Settled =>
  typeof word === 'string' ? { ...settled, versionWord: word } : settled

/**
 * Predicts the whole run for a spec, stores its exact bytes, and returns both; `previous` as in
 * {@link settleNow}.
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
 * What a forecast for requests is made of: `cluster` has the spec and choices that hold while they are
 * carried out.
 */
export type RequestForecast = {
  readonly cluster: ClusterRow
  readonly requests: readonly Request[]
  readonly by: string
  readonly findings?: readonly Finding[]
  /** All: where a host has its first part in the cluster. */
  readonly hosts?: 'all' | 'members'
}

/** Predicts what requests (delete cluster, restore) would do to a cluster. */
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

/** What a spec would choose as things are now; nothing is stored. */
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

/** Hosts that a spec would give a role, and on which no k3s of ours is yet. */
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

/** What the planner reads of a settled cluster now. */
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

/** The content of a stored forecast. */
export const readContent = (row: ForecastRow): Forecast => readPlan(row)

/** Hosts that a forecast gives a role. */
export const hostsOf = (content: Forecast): HostId[] => Object.keys(content.settled.roles) as HostId[]
