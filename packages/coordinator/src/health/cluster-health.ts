import type { ClusterResponse } from '@drover/protocol'
import type { Context } from '../fleet/context.ts'
import { EMPTY_HISTORIES } from '../core/health/history.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { pendingPlansOf } from '../fleet/state/pending-plans.ts'
import { mapYielding } from '../system/map-yielding.ts'
import { memoizeByIdentity } from '../system/memoize.ts'
import { cachedClusterView, isSteadyView } from './status/cached-clusters.ts'
import { evaluateConditions, type EvaluationWithHistory } from '../core/health/evaluate.ts'
import { readConditionInput } from './conditions/read-input.ts'
import { type Adviser, createAdviser } from './advice.ts'
import { isTrue } from '../core/health/verdict.ts'
import { conditionMemoriesOf } from './conditions/condition-memory.ts'
import { awaitedChecksOf } from '../hosts/queries/request-reports.ts'

type Deps = Pick<Context, 'db' | 'state' | 'now'>

/** Conditions also change with time alone, so an unchanged cluster is evaluated again after this long. */
const MAX_AGE_MS = 1_000

/** A cluster's view and conditions. The API, the overview, metrics and automation all read this. */
export type ClusterHealth = EvaluationWithHistory & {
  readonly row: ClusterRow
  readonly view: ClusterResponse
  readonly adviser: Adviser
  readonly isHealthy: boolean
  readonly at: number
}

const cacheOf = memoizeByIdentity((_view: ClusterResponse): { last?: ClusterHealth } => ({}))

/**
 * Whether a cached evaluation is still valid. Grace periods apply only to faults, so the evaluation of a
 * healthy, steady cluster stays valid as long as its view does.
 */
const isCurrent = (state: Deps['state'], { at, view, isHealthy }: ClusterHealth, now: number): boolean =>
  now - at < MAX_AGE_MS || (isHealthy && isSteadyView(state, view))

/**
 * Evaluates a cluster unless it is unchanged, and remembers the history of its conditions. `pending` is the
 * ID of a plan that awaits approval.
 */
export const clusterHealthOf = (context: Deps, row: ClusterRow, pending: string | null): ClusterHealth => {
  const { state } = context
  const at = context.now()
  const view = cachedClusterView(state, row, { now: at, pending })
  const cache = cacheOf(view)
  if (cache.last !== undefined && isCurrent(state, cache.last, at)) return cache.last
  const { history = EMPTY_HISTORIES, verifiedRun = null } = conditionMemoriesOf(state).get(row.name) ?? {}
  const evaluation = evaluateConditions(readConditionInput(context, row, view), history)
  const isHealthy = Object.values(evaluation.cluster).every(isTrue)
  // Once fresh checks have found the cluster healthy after a run, later faults aren't attributed to that run.
  const isVerified =
    isHealthy && !evaluation.hosts.some(({ member }) => awaitedChecksOf(state).has(member.id))
  conditionMemoriesOf(state).set(row.name, {
    history: evaluation.history,
    verifiedRun: isVerified && state.runs.get(row.name)?.state.kind === 'done' ? view.run : verifiedRun,
  })
  cache.last = { ...evaluation, row, view, adviser: createAdviser(state, row, at), isHealthy, at }
  return cache.last
}

/** Returns the current health of these clusters, leaving out any that is deleted meanwhile. */
export const currentHealth = async (
  context: Deps,
  names: readonly string[] = [...context.state.clusters.keys()],
): Promise<readonly ClusterHealth[]> => {
  const pending = await pendingPlansOf(context)
  const all = await mapYielding(names, (name) => {
    const row = context.state.clusters.get(name)
    return row === undefined ? [] : [clusterHealthOf(context, row, pending.get(name) ?? null)]
  })
  return all.flat()
}
