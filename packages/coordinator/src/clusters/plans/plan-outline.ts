import { createMessage, type Plan, type PlanOutline } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { outlinePlan, type OutlineInput, type PlanChange } from '../../core/effects/outline.ts'
import {
  DRY_RUN,
  parsePlanRow,
  type PlanRow,
  readPlanRow,
  readPlanIds,
  readRunIdOfPlan,
} from '../../store/plans.ts'
import { readPlanMetadata } from '../../store/plan-notes.ts'
import { readRequest, type RequestRow } from '../../store/requests.ts'
import { readRun } from '../../store/runs.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { isPlanOutOfDate } from './assert-approvable.ts'

type Deps = Pick<Context, 'db' | 'state'>

/** The change summaries of at most this many plans are cached. */
const MAX_CACHED_CHANGES = 1_000

const requestsOf = async ({ db }: Deps, { requests }: Plan): Promise<readonly RequestRow[]> =>
  (await Promise.all(requests.map((id) => readRequest(db, id)))).filter((row) => row !== null)

/**
 * Returns the cluster's state before a plan. For an unapproved plan that is the current cluster, and for an
 * approved plan it is the result of the plan approved before it.
 */
const clusterBeforePlan = async (
  context: Deps,
  { cluster, cluster_uid: uid, approved_at: before }: PlanRow,
): Promise<OutlineInput['found']> => {
  if (before === null) return context.state.clusters.get(cluster) ?? null
  const [id = ''] = await readPlanIds(context.db, { cluster, uid, isApproved: true, before, limit: 1 })
  const row = await readPlanRow(context.db, id)
  if (row === null) return null
  const content = parsePlanRow(row)
  const isDeleted = (await requestsOf(context, content)).some(
    ({ kind, state }) => kind === 'delete-cluster' && state === 'done',
  )
  return isDeleted ? null : content
}

/** Summarises what a plan changes. The result is cached. */
export const summarizePlanChanges = async (context: Deps, row: PlanRow): Promise<PlanChange> => {
  const { state } = context
  const { changes } = state.cache
  const key = `${row.id} ${String(row.approved_at ?? state.clusters.get(row.cluster)?.revision)}`
  const cached = changes.get(key)
  if (cached !== undefined) return cached
  const plan = parsePlanRow(row)
  const found = await clusterBeforePlan(context, row)
  const requests = await requestsOf(context, plan)
  const change = outlinePlan({ plan, found, requests, nameOf: (id) => hostNameOf(state, id) })
  if (changes.size >= MAX_CACHED_CHANGES) changes.clear()
  changes.set(key, change)
  return change
}

const stateOf = async (
  { db, state }: Deps,
  row: PlanRow,
  isDiscarded: boolean,
): Promise<PlanOutline['state']> => {
  if (row.approved_at !== null) return 'approved'
  if (isDiscarded) return 'discarded'
  const filter = { cluster: row.cluster, isApproved: false, withoutDryRuns: true, limit: 1 }
  const isCurrent = row.quiet === DRY_RUN || (await readPlanIds(db, filter))[0] === row.id
  return isCurrent && !isPlanOutOfDate(state, row) ? 'waiting' : 'overtaken'
}

/** Builds a plan's outline: its summary, state and run, without the steps. */
export const planOutlineView = async (context: Deps, row: PlanRow): Promise<PlanOutline> => {
  const { db } = context
  const { isFatal: _isFatal, ...change } = await summarizePlanChanges(context, row)
  const { written, discardedBy } = await readPlanMetadata(db, row.id)
  const run = await readRun(db, (await readRunIdOfPlan(db, row.id)) ?? '')
  return {
    id: row.id as PlanOutline['id'],
    cluster: row.cluster,
    createdAt: row.created_at,
    createdBy: row.created_by,
    state: run === null ? await stateOf(context, row, discardedBy !== null) : 'approved',
    ...(row.quiet === DRY_RUN ? { dryRun: true } : {}),
    ...change,
    ...(run === null && row.approved_at !== null && { does: [createMessage('outline.text')] }),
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
