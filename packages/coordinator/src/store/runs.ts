import type { Time } from '@drover/protocol'
import { sql } from 'kysely'
import type { YieldingRun } from '../core/run/open-runs.ts'
import type { RunKind, RunOrigin } from '../core/run/purpose.ts'
import { belongsToLatestCluster } from './cluster-identities.ts'
import type { Db } from './db.ts'
import { insertionOrder } from './insertion-order.ts'
import { JSON_DOCUMENTS, JSON_VERSION, parseStoredJson, type StoredJsonRowRef } from './json/index.ts'
import type { Schema } from './schema.ts'

/** A stored run, with its cluster, its approver, and its start and end times. */
export type RunRow = YieldingRun & {
  /** The plan that was approved, if the run was planned again since. */
  readonly approvedPlanId?: string
  readonly cluster: string
  readonly kind: RunKind
  readonly origin: RunOrigin
  /** For display only. */
  readonly approvedBy: string
  readonly startedAt: Time
  readonly endedAt: Time | null
  /** The number of steps in the run's plan. Omitted if an older version didn't count them. */
  readonly planned?: number
}

/** Inserts a run, or updates the progress of an existing one. */
export const writeRun = async (db: Db, row: RunRow): Promise<void> => {
  const mutable = {
    new_forecast_id: row.approvedPlanId === undefined ? null : row.planId,
    changed_hosts: row.changedHosts === undefined ? null : JSON.stringify(row.changedHosts),
    state: JSON.stringify(row.state),
    spent: JSON.stringify(row.attempts),
    ended_at: row.endedAt,
    json_version: JSON_VERSION,
  }
  await db
    .insertInto('run')
    .values({
      id: row.id,
      cluster: row.cluster,
      forecast_id: row.approvedPlanId ?? row.planId,
      kind: row.kind,
      origin: row.origin,
      approved_by: row.approvedBy,
      started_at: row.startedAt,
      planned: row.planned ?? null,
      ...mutable,
    })
    .onConflict((on) => on.column('id').doUpdateSet(mutable))
    .execute()
}

/** Filters runs by cluster (null for all) and origin, and pages backwards from `before`, up to 500 at a time. */
export type RunFilter = {
  readonly cluster?: string | null
  readonly origin?: RunOrigin
  readonly before?: Pick<RunRow, 'id' | 'startedAt'> | null
  readonly limit?: number
}

const MAX_PAGE_SIZE = 500

/** Reads a page of runs, newest first. */
export const readRuns = async (
  db: Db,
  { cluster = null, origin, before = null, limit = MAX_PAGE_SIZE }: RunFilter = {},
): Promise<RunRow[]> => {
  let query = db.selectFrom('run').selectAll()
  if (cluster !== null) query = query.where('cluster', '=', cluster).where(belongsToLatestCluster('run'))
  if (origin !== undefined) query = query.where('origin', '=', origin)
  if (before !== null)
    query = query.where((by) =>
      by(by.refTuple('started_at', 'id'), '<', by.tuple(before.startedAt, before.id)),
    )
  const newest = query.orderBy('started_at', 'desc').orderBy('id', 'desc')
  return (await newest.limit(Math.min(limit, MAX_PAGE_SIZE)).execute()).map(fromRow)
}

/** Reads each cluster's newest open run or, without one, its last finished run, however old. */
export const readLastRuns = async (db: Db): Promise<RunRow[]> => {
  const placed = db
    .selectFrom('run')
    .selectAll()
    .select(({ fn }) =>
      fn
        .agg<number>('row_number')
        .over((by) =>
          by
            .partitionBy('cluster')
            .orderBy('ended_at', (ended) => ended.desc().nullsFirst())
            .orderBy(insertionOrder('run'), 'desc'),
        )
        .as('place'),
    )
    .where((by) => by.or([by('ended_at', 'is', null), belongsToLatestCluster('run')]))
  return (
    await db.selectFrom(placed.as('placed')).selectAll().where('place', '=', 1).orderBy('cluster').execute()
  ).map(fromRow)
}

/** Reads the runs of existing clusters that `FleetState.recentRuns` describes, oldest first. */
export const readRecentRuns = async (db: Db): Promise<RunRow[]> => {
  const rows = await db
    .selectFrom('run as newest')
    .innerJoin('cluster', 'cluster.name', 'newest.cluster')
    .innerJoin('run', 'run.cluster', 'cluster.name')
    .selectAll('run')
    .where(sql<boolean>`newest.rowid IN (SELECT max(rowid) FROM run GROUP BY cluster)`)
    .where(belongsToLatestCluster('run'))
    .where(
      sql<boolean>`(run.ended_at IS NULL OR run.ended_at > newest.started_at OR run.id = newest.id
        OR (run.id = cluster.spec_run AND run.kind = 'spec'))`,
    )
    .orderBy(insertionOrder('run'))
    .execute()
  return rows.map(fromRow)
}

/** Reads, for each cluster, the last run that applied its spec. */
export const readSpecRuns = async (db: Db): Promise<RunRow[]> =>
  (
    await db.selectFrom('run').innerJoin('cluster', 'cluster.spec_run', 'run.id').selectAll('run').execute()
  ).map(fromRow)

export const readRun = async (db: Db, id: string): Promise<RunRow | null> => {
  const row = await db.selectFrom('run').selectAll().where('id', '=', id).executeTakeFirst()
  return row === undefined ? null : fromRow(row)
}

const refOf = ({ id, json_version }: Schema['run']): StoredJsonRowRef => ({
  table: 'run',
  id,
  version: json_version,
})

const fromRow = (row: Schema['run']): RunRow => ({
  id: row.id,
  cluster: row.cluster,
  planId: row.new_forecast_id ?? row.forecast_id,
  ...(row.new_forecast_id !== null && { approvedPlanId: row.forecast_id }),
  ...(row.changed_hosts !== null && {
    changedHosts: parseStoredJson(JSON_DOCUMENTS.changedHosts, row.changed_hosts, refOf(row)),
  }),
  state: parseStoredJson(JSON_DOCUMENTS.runState, row.state, refOf(row)),
  attempts: parseStoredJson(JSON_DOCUMENTS.attempts, row.spent, refOf(row)),
  kind: row.kind,
  origin: row.origin,
  approvedBy: row.approved_by,
  startedAt: row.started_at,
  endedAt: row.ended_at,
  ...(row.planned === null ? {} : { planned: row.planned }),
})
