import type { ClusterResponse } from '@drover/protocol'
import type { Context } from '../fleet/context.ts'
import { EMPTY_HISTORIES } from '../fleet/state/condition-memory.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { pendingPlansOf } from '../fleet/state/pending-plans.ts'
import { mapYielding } from '../system/map-yielding.ts'
import { memoizeByIdentity } from '../system/memoize.ts'
import { cachedClusterView, isSteadyView } from './status/cached-clusters.ts'
import { evaluateConditions, type EvaluationWithHistory } from '../core/health/evaluate.ts'
import { readConditionInput } from './conditions/read-input.ts'
import { isTrue } from '../core/health/verdict.ts'

type Deps = Pick<Context, 'db' | 'state' | 'now'>

/** Conditions also change with time alone, so an unchanged cluster is evaluated again after this long. */
const MAX_AGE_MS = 1_000

/** A cluster's conditions, with the view that they were computed from. */
export type CurrentConditions = EvaluationWithHistory & {
  readonly row: ClusterRow
  readonly view: ClusterResponse
  readonly isHealthy: boolean
  readonly at: number
}

const cacheOf = memoizeByIdentity((_view: ClusterResponse): { last?: CurrentConditions } => ({}))

/** Grace periods apply only to faults, so a healthy, steady cluster's result lasts as long as its view. */
const isCurrent = (state: Deps['state'], { at, view, isHealthy }: CurrentConditions, now: number): boolean =>
  now - at < MAX_AGE_MS || (isHealthy && isSteadyView(state, view))

/** Evaluates a cluster's conditions from its cached view, and remembers their history. */
export const conditionsOfView = (
  context: Deps,
  row: ClusterRow,
  view: ClusterResponse,
): CurrentConditions => {
  const [{ state }, at, cache] = [context, context.now(), cacheOf(view)]
  if (cache.last !== undefined && isCurrent(state, cache.last, at)) return cache.last
  const { history = EMPTY_HISTORIES, verifiedRun = null } = state.conditions.get(row.name) ?? {}
  const evaluation = evaluateConditions(readConditionInput(context, row, view), history)
  const isHealthy = Object.values(evaluation.cluster).every(isTrue)
  // Once fresh checks have found the cluster healthy after a run, that run excuses nothing more.
  const isVerified = isHealthy && !evaluation.hosts.some(({ member }) => state.awaitedChecks.has(member.id))
  state.conditions.set(row.name, {
    history: evaluation.history,
    verifiedRun: isVerified && state.runs.get(row.name)?.state.kind === 'done' ? view.run : verifiedRun,
  })
  cache.last = { ...evaluation, row, view, isHealthy, at }
  return cache.last
}

/** Returns the current conditions of these clusters, leaving out any that is deleted meanwhile. */
export const currentConditions = async (
  context: Deps,
  names: readonly string[] = [...context.state.clusters.keys()],
): Promise<readonly CurrentConditions[]> => {
  const pending = await pendingPlansOf(context)
  const all = await mapYielding(names, (name) => {
    const row = context.state.clusters.get(name)
    if (row === undefined) return []
    const options = { now: context.now(), pending: pending.get(name) ?? null }
    return [conditionsOfView(context, row, cachedClusterView(context.state, row, options))]
  })
  return all.flat()
}
