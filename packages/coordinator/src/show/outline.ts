import type { Forecast, Outline } from '@drover/protocol'
import type { Context } from '../context.ts'
import { outline, type Outlined, type PlanChange } from '../core/planner/outline.ts'
import { readContent } from '../loop/make-forecast.ts'
import { readNote } from '../store/forecast-notes.ts'
import { type ForecastRow, readForecast, readForecastIds, readRunOfForecast } from '../store/forecasts.ts'
import { readRequest, type RequestRow } from '../store/requests.ts'
import { readRun } from '../store/runs.ts'
import { nameOf } from '../world/name-of.ts'
import { isOutOfDate } from '../world/plan-base.ts'

/** The change summaries of at most this many plans are cached. */
const MOST = 1_000

const requestsOf = async ({ db }: Context, { requests }: Forecast): Promise<readonly RequestRow[]> =>
  (await Promise.all(requests.map((id) => readRequest(db, id)))).filter((row) => row !== null)

/**
 * Returns the cluster that a plan started from: the current one if the plan isn't approved, otherwise the
 * result of the previously approved plan.
 */
const foundBy = async (
  context: Context,
  { cluster, cluster_uid: uid, approved_at: before }: ForecastRow,
): Promise<Outlined['found']> => {
  if (before === null) return context.world.clusters.get(cluster) ?? null
  const [id = ''] = await readForecastIds(context.db, { cluster, uid, isApproved: true, before, limit: 1 })
  const row = await readForecast(context.db, id)
  if (row === null) return null
  const content = readContent(row)
  const isGone = (await requestsOf(context, content)).some(
    ({ kind, state }) => kind === 'delete-cluster' && state === 'done',
  )
  return isGone ? null : content
}

/** Summarises what a plan changes. The result is cached. */
export const changeOf = async (context: Context, row: ForecastRow): Promise<PlanChange> => {
  const { world } = context
  const { changes } = world.known
  const key = `${row.id} ${String(row.approved_at ?? world.clusters.get(row.cluster)?.revision)}`
  const known = changes.get(key)
  if (known !== undefined) return known
  const plan = readContent(row)
  const [found, requests] = [await foundBy(context, row), await requestsOf(context, plan)]
  const made = outline({ plan, found, requests, nameOf: (id) => nameOf(world, id) })
  if (changes.size >= MOST) changes.clear()
  changes.set(key, made)
  return made
}

const stateOf = async (
  { db, world }: Context,
  row: ForecastRow,
  isDiscarded: boolean,
): Promise<Outline['state']> => {
  if (row.approved_at !== null) return 'approved'
  if (isDiscarded) return 'discarded'
  const [newest] = await readForecastIds(db, { cluster: row.cluster, isApproved: false, limit: 1 })
  return newest === row.id && !isOutOfDate(world, row) ? 'waiting' : 'overtaken'
}

/** Builds a plan's outline: its summary, state and run, without the steps. */
export const showOutline = async (context: Context, row: ForecastRow): Promise<Outline> => {
  const { db } = context
  const { isFatal: _isFatal, ...change } = await changeOf(context, row)
  const { written, discardedBy } = await readNote(db, row.id)
  const run = await readRun(db, (await readRunOfForecast(db, row.id)) ?? '')
  return {
    id: row.id as Outline['id'],
    cluster: row.cluster,
    createdAt: row.created_at,
    createdBy: row.created_by,
    state: await stateOf(context, row, discardedBy !== null),
    ...change,
    hasSpec: written !== null,
    run: run && {
      id: run.id,
      state: run.state.kind,
      approvedBy: run.approvedBy,
      startedAt: run.startedAt,
      endedAt: run.endedAt,
    },
  }
}
