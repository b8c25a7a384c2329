import { gunzipSync, gzipSync } from 'node:zlib'
import { DroverError, type Forecast } from '@drover/protocol'
import { sql } from 'kysely'
import { isOfLatest } from './cluster-identities.ts'
import { baseOf } from './clusters.ts'
import type { Db } from './db.ts'
import { DOCUMENTS, JSON_VERSION, readJson, rowError, type RowRef } from './json/index.ts'
import type { Schema } from './schema.ts'

/** A stored forecast: its exact bytes and their SHA-256. */
export type ForecastRow = Omit<Schema['forecast'], 'base_revision' | 'json_version'> & {
  /** Absent in a row that isn't stored yet, which has the present version. */
  readonly json_version?: number
  /** The revision of its cluster that it was made from; null: none was recorded. */
  readonly base: string | null
}

/** Forecasts say the same for each host: packed they take a fifth, and those of many hosts less. */
const PACKED_FROM = 1_000

/** The order in which they were made: two may have the same time, and a clock may be set back. */
const MADE = sql`forecast.rowid`

const pack = ({ base, bytes, ...row }: ForecastRow): Schema['forecast'] => ({
  json_version: JSON_VERSION,
  ...row,
  base_revision: base,
  bytes: bytes.length < PACKED_FROM ? bytes : gzipSync(bytes),
})

const refOf = ({ id, json_version = JSON_VERSION }: Pick<ForecastRow, 'id' | 'json_version'>): RowRef => ({
  table: 'forecast',
  id,
  version: json_version,
})

/** A forecast is JSON, which never begins as gzip does. */
const unpack = (stored: Schema['forecast'] | undefined): ForecastRow | null => {
  if (stored === undefined) return null
  const { base_revision: base, bytes, ...row } = stored
  try {
    return { ...row, base, bytes: bytes[0] === 0x1f ? gunzipSync(bytes) : bytes }
  } catch {
    throw rowError(refOf(row), "is invalid (plan: it can't be decompressed)")
  }
}

/** The plan that a row holds, upgraded and validated. The row's bytes stay as they are. */
export const readPlan = (row: ForecastRow): Forecast =>
  readJson(DOCUMENTS.plan, row.bytes.toString('utf8'), refOf(row))

/** Stores a forecast. */
export const insertForecast = async (db: Db, row: ForecastRow): Promise<void> => {
  await db.insertInto('forecast').values(pack(row)).execute()
}

/** One forecast, or null. */
export const readForecast = async (db: Db, id: string): Promise<ForecastRow | null> =>
  unpack(await db.selectFrom('forecast').selectAll().where('id', '=', id).executeTakeFirst())

/** The hash of a forecast's bytes, or null. */
export const readForecastHash = async (db: Db, id: string): Promise<string | null> =>
  (await db.selectFrom('forecast').select('hash').where('id', '=', id).executeTakeFirst())?.hash ?? null

/** How many steps a forecast has. */
export const stepsIn = ({ phases }: Pick<Forecast, 'phases'>): number =>
  phases.reduce((sum, { lines }) => sum + lines.length, 0)

/**
 * Forecasts that wait for approval, by name of their cluster: of each cluster that is there (or of one) the
 * newest forecast, unless that was approved, is out of date or would change nothing.
 */
export const readPendingForecasts = async (db: Db, only?: string): Promise<ReadonlyMap<string, string>> => {
  // Both are in an index: the forecasts themselves, which may be large, are not read.
  const rows = await db
    .selectFrom('cluster')
    .select((by) => {
      const newest = by
        .selectFrom('forecast')
        .whereRef('forecast.cluster', '=', 'cluster.name')
        .orderBy(MADE, 'desc')
        .limit(1)
      return [
        'name',
        'uid',
        'generation',
        newest.select('base_revision').as('base'),
        newest.select('id').as('id'),
        newest.select('approved_at').as('approvedAt'),
        newest.select('quiet').as('quiet'),
      ]
    })
    .$if(only !== undefined, (query) => query.where('name', '=', only ?? ''))
    .execute()
  return new Map(
    rows.flatMap(({ name, id, approvedAt, quiet, base, ...cluster }) =>
      id === null || approvedAt !== null || quiet === 1 || (base !== null && base !== baseOf(cluster))
        ? []
        : [[name, id] as const],
    ),
  )
}

/** The run that an approved forecast became, or null. */
export const readRunOfForecast = async (db: Db, id: string): Promise<string | null> =>
  (await db.selectFrom('run').select('id').where('forecast_id', '=', id).executeTakeFirst())?.id ?? null

/** Who approved a forecast, by its id, and when. */
export type Approval = { readonly id: string; readonly by: string; readonly at: number }

/** Marks a forecast approved; throws resource.conflict where it was approved before. */
export const approveForecast = async (db: Db, approval: Approval): Promise<void> => {
  const result = await db
    .updateTable('forecast')
    .set({ approved_at: approval.at, approved_by: approval.by })
    .where('id', '=', approval.id)
    .where('approved_at', 'is', null)
    .executeTakeFirst()
  if (result.numUpdatedRows !== 1n)
    throw new DroverError('resource.conflict', 'this plan has already been approved')
}

/** Which plans: of one cluster or of all, only approved ones, only from before a time, how many. */
export type ForecastsWanted = {
  readonly cluster: string | null
  /** Which cluster of that name; by default the one that has it, or had it last. */
  readonly uid?: string | null | undefined
  readonly isApproved: boolean
  readonly before?: number
  readonly limit: number
}

/** Their ids, newest first; approved ones by the time of that. */
export const readForecastIds = async (db: Db, wanted: ForecastsWanted): Promise<readonly string[]> => {
  const { cluster, uid = null, isApproved, before = Number.MAX_SAFE_INTEGER, limit } = wanted
  const time = isApproved ? 'approved_at' : 'created_at'
  const rows = await db
    .selectFrom('forecast')
    .select('id')
    .where(time, '<', before)
    .$if(cluster !== null, (query) => query.where('cluster', '=', cluster ?? ''))
    .$if(cluster !== null && uid === null, (query) => query.where(isOfLatest('forecast')))
    .$if(uid !== null, (query) => query.where('cluster_uid', '=', uid))
    .$if(isApproved, (query) => query.orderBy(time, 'desc'))
    .orderBy(MADE, 'desc')
    .limit(limit)
    .execute()
  return rows.map(({ id }) => id)
}
