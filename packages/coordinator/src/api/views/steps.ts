import { setImmediate } from 'node:timers/promises'
import { ERRORS, type ErrorCode, type OrderResponse, type RunResponse } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { fillRemedy } from '../../core/run/fill-remedy.ts'
import { ABANDON_REASONS } from '../../core/run/order.ts'
import { isRunOver } from '../../core/run/run.ts'
import { type OrderSummary, readOrdersOfRuns } from '../../store/orders.ts'
import type { RunRow } from '../../store/runs.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { stepParamsOf } from '../../fleet/state/orders.ts'
import { describeStep } from '../../core/planner/step-of.ts'
import { describeHeldWork } from '../../core/run/held-work.ts'

type Steps = RunResponse['orders']

/** The steps of this many finished runs are cached. Finished runs make up most of a long list. */
const MAX_CACHED_RUNS = 1_000
/** The steps of this many runs are read at once, before yielding to the event loop. */
const RUNS_PER_QUERY = 25

/** Builds the API view of each run's steps. Only runs that may still change are reread from the database. */
export const runStepsView = async (
  { db, state }: Pick<Context, 'db' | 'state'>,
  runs: readonly RunRow[],
): Promise<ReadonlyMap<string, Steps>> => {
  const { steps: cache } = state.cache
  const views = new Map(runs.flatMap(({ id }) => [[id, cache.get(id)] as const]))
  const uncached = runs.filter(({ id }) => views.get(id) === undefined)
  for (let from = 0; from < uncached.length; from += RUNS_PER_QUERY) {
    if (from > 0) await setImmediate()
    const page = uncached.slice(from, from + RUNS_PER_QUERY)
    const read = await readOrdersOfRuns(
      db,
      page.map(({ id }) => id),
    )
    for (const run of page) {
      const orders = (read.get(run.id) ?? []).map((order) => state.orders.get(order.id) ?? order)
      const steps = orders.map((order) => orderView(state, run, order))
      views.set(run.id, steps)
      if (isRunOver(run) && orders.every(({ endedAt }) => endedAt !== null)) cacheSteps(cache, run.id, steps)
    }
  }
  return new Map([...views].map(([id, steps = []]) => [id, steps]))
}

const cacheSteps = (cache: Map<string, Steps>, id: string, steps: Steps): void => {
  if (cache.size >= MAX_CACHED_RUNS) cache.clear()
  cache.set(id, steps)
}

const detailOf = ({ state, endedAt }: OrderSummary): string => {
  if (state.kind === 'abandoned')
    return `abandoned: ${ABANDON_REASONS[state.reason]}${endedAt === null ? '; it may still be running there' : ''}`
  return 'detail' in state ? state.detail : 'message' in state ? state.message : ''
}

/** A server reports `etcd.promote` about another host, so its remedy's HOST isn't the order's. */
const remedyOf = (code: ErrorCode, { id, cluster }: RunRow, host: string): string =>
  fillRemedy(ERRORS[code].remedy, {
    RUN: id,
    CLUSTER: cluster,
    ...(code === 'etcd.promote' ? {} : { HOST: host }),
  })

const orderView = (fleet: FleetState, run: RunRow, order: OrderSummary): OrderResponse => {
  const { state } = order
  const host = hostNameOf(fleet, order.host)
  const code = state.kind === 'failed' || state.kind === 'refused' ? state.code : null
  const notes = describeHeldWork(order)
  return {
    id: order.id,
    kind: order.kind,
    host,
    does: describeStep(order.kind, stepParamsOf(order)),
    attempt: order.attempt,
    state: state.kind,
    detail: detailOf(order),
    code,
    remedy: code === null ? null : remedyOf(code, run, host),
    evidence: state.kind === 'failed' ? state.evidence : '',
    ...(notes.length > 0 && { notes: [...notes] }),
    createdAt: order.createdAt,
    endedAt: order.endedAt,
  }
}
