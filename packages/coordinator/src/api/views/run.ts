import {
  canDowngradeInPlace,
  compareK3sVersions,
  createMessage,
  datastoreOf,
  DAY_MS,
  type HostId,
  type Message,
  type PortProbeRequest,
  type RunResponse,
} from '@drover/protocol'
import { wantsAutoPatch } from '@drover/protocol/maintenance'
import type { Context } from '../../fleet/context.ts'
import { mapYielding } from '../../system/map-yielding.ts'
import { countPlanSteps, findPlan } from '../../store/plans.ts'
import { agentsSkippedBy, canRetryRun } from '../../core/run/run.ts'
import type { RunRow } from '../../store/runs.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { continuationView } from './run-continuation.ts'
import { runStepsView } from './steps.ts'
import { currentWaitsView } from '../../health/status/cluster.ts'
import { preUpgradeSnapshotName } from '../../core/planner/upgrade/check-upgrade.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { reportedSnapshotsOf } from '../../backups/snapshots/reported-snapshots.ts'
import { openRunOf } from '../../fleet/state/queries.ts'

/** Returns true if some hosts run the spec's k3s release and others don't. */
const isPartlyUpgraded = ({ hosts }: Pick<FleetState, 'hosts'>, { spec, resolved }: ClusterRow): boolean => {
  const all = (Object.keys(resolved.roles) as HostId[]).flatMap(
    (id) => hosts.get(id)?.facts?.value.facts.k3s ?? [],
  )
  const isNew = ({ runs }: (typeof all)[number]): boolean => runs === spec.k3s.version
  return all.some(isNew) && all.some((k3s) => !isNew(k3s) || k3s.state !== 'active')
}

const inPlaceHint = ({ spec }: ClusterRow, have: string): Message =>
  createMessage(wantsAutoPatch(spec) ? 'run.back.auto-patch' : 'run.back', { have })

/**
 * Explains how to roll back to the previous k3s version when a run has stopped during an upgrade, based on
 * the pre-upgrade snapshot. Returns null if there is nothing to roll back.
 */
export const upgradeRollbackHint = (
  state: Pick<FleetState, 'hosts' | 'clusters'>,
  run: RunRow,
): Message | null => {
  const cluster = state.clusters.get(run.cluster)
  if (cluster === undefined || !canRetryRun(run)) return null
  const { spec, resolved } = cluster
  const want = spec.k3s.version
  const namePrefix = preUpgradeSnapshotName(want, resolved.incarnation)
  const preUpgrade = reportedSnapshotsOf(state, cluster).find(({ snapshot }) =>
    snapshot.name.startsWith(namePrefix),
  )?.snapshot
  if (
    preUpgrade === undefined ||
    preUpgrade.version === '' ||
    compareK3sVersions(preUpgrade.version, want) >= 0
  )
    return null
  if (preUpgrade.at < run.startedAt && !isPartlyUpgraded(state, cluster)) return null
  const have = preUpgrade.version
  return canDowngradeInPlace({ from: want, to: have }, datastoreOf(spec) === 'etcd')
    ? inPlaceHint(cluster, have)
    : createMessage('run.back.snapshot', { have, cluster: run.cluster, snapshot: preUpgrade.name })
}

type Deps = Pick<Context, 'db' | 'state' | 'now'>

/**
 * Builds a run's API response: the steps sent to hosts with their latest progress, and what the run is
 * waiting for.
 */
export const runView = async (context: Deps, run: RunRow): Promise<RunResponse> => {
  const steps = await runStepsView(context, [run])
  const view = cachedView(context, await withStepCount(context, run), steps.get(run.id) ?? [])
  return { ...view, ...continuationView(context, run, view) }
}

/** Like {@link runView} for many runs, yielding to the event loop in between. */
export const runsView = async (context: Deps, runs: readonly RunRow[]): Promise<RunResponse[]> => {
  const steps = await runStepsView(context, runs)
  const all: RunWithStepCount[] = []
  for (const run of runs) all.push(await withStepCount(context, run))
  return mapYielding(all, (run) => cachedView(context, run, steps.get(run.id) ?? []))
}

type RunWithStepCount = RunRow & { readonly planned: number }

/** Adds the plan's step count to a run, because older versions didn't store it. */
const withStepCount = async ({ db }: Deps, run: RunRow): Promise<RunWithStepCount> => {
  if (run.planned !== undefined) return { ...run, planned: run.planned }
  const plan = await findPlan(db, run.planId)
  return { ...run, planned: plan === null ? 0 : countPlanSteps(plan) }
}

/**
 * Caches run responses, keyed by the identity of their array of steps. A finished run always has the same
 * array, so it hits the cache. A run that may still change gets a new array each time.
 */
const VIEW_CACHE = new WeakMap<RunResponse['orders'], RunResponse>()

const cachedView = (context: Deps, run: RunWithStepCount, orders: RunResponse['orders']): RunResponse =>
  VIEW_CACHE.getOrInsertComputed(orders, () => buildView(context, run, orders))

const waitsForFront = (state: FleetState, run: RunRow): RunResponse['waits'] => {
  const front = openRunOf(state, run.cluster)
  if (front === null || run.state.kind !== 'waiting') return []
  const reason = createMessage('wait.run', { run: front.id })
  const endsWhen = createMessage('wait.run.ends')
  return [
    { key: 'run', reason, on: [], endsWhen, limitMs: 365 * DAY_MS, atLimit: 'ask', since: front.startedAt },
  ]
}

const buildView = (
  { state, now }: Deps,
  run: RunWithStepCount,
  orders: RunResponse['orders'],
): RunResponse => {
  const isOpen = openRunOf(state, run.cluster)?.id === run.id
  const rollback = upgradeRollbackHint(state, run)
  const skipped = agentsSkippedBy(run)
  const cluster = isOpen ? state.clusters.get(run.cluster) : undefined
  return {
    id: run.id as RunResponse['id'],
    cluster: run.cluster,
    forecast: run.planId as RunResponse['forecast'],
    kind: run.kind,
    state: run.state.kind,
    said: 'said' in run.state ? { code: run.state.said.code, args: { ...run.state.said.args } } : null,
    ...(rollback === null ? {} : { back: { code: rollback.code, args: { ...rollback.args } } }),
    ...(skipped.length === 0 ? {} : { left: skipped.map((id) => hostNameOf(state, id)) }),
    approvedBy: run.approvedBy,
    startedAt: run.startedAt,
    endedAt: run.endedAt,
    planned: run.planned,
    orders,
    waits: cluster === undefined ? waitsForFront(state, run) : currentWaitsView(state, cluster, now()),
    dials: isOpen ? pendingProbesOf(state, run.cluster) : [],
  }
}

/**
 * Returns the firewall port probes that the coordinator has asked the CLI to perform and that have no result
 * yet. A repeated request has a new ID.
 */
const pendingProbesOf = ({ trials }: FleetState, cluster: string): PortProbeRequest[] =>
  [...trials].flatMap(([host, trial]) => {
    const probe = trial.cluster === cluster ? trial.asked.get('operator') : undefined
    return probe === undefined || probe.id === null || probe.reached !== null
      ? []
      : [{ id: probe.id, host, ip: probe.ip, ports: [...probe.ports] }]
  })
