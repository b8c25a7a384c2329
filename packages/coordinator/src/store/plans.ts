import { gunzipSync, gzipSync } from 'node:zlib'
import { canonicalJson, DroverError, type Json, type Plan } from '@drover/protocol'
import { type RawBuilder, sql } from 'kysely'
import { belongsToLatestCluster } from './cluster-identities.ts'
import { planBaseVersionOf } from './clusters.ts'
import type { Db } from './db.ts'
import { insertionOrder } from './insertion-order.ts'
import {
  JSON_DOCUMENTS,
  JSON_VERSION,
  parseStoredJson,
  invalidRowError,
  type StoredJsonRowRef,
} from './json/index.ts'
import type { Schema } from './schema.ts'

/** A stored plan, with its exact bytes and their SHA-256. */
export type PlanRow = Omit<Schema['forecast'], 'base_revision' | 'json_version'> & {
  /**
   * The JSON format version of the plan. Omitted for a row that isn't stored yet, which has the current
   * version.
   */
  readonly json_version?: number
  /** The cluster version that the plan was made from, or null if none was recorded. */
  readonly base: string | null
}

/**
 * Plans of at least this size are gzipped. They repeat the same content for each host, so they shrink to a
 * fifth or less.
 */
const COMPRESS_FROM_BYTES = 1_000

/** Orders plans by insertion, because two may have the same timestamp and the clock may be set back. */
const INSERTION_ORDER = insertionOrder('forecast')

/** The value of `quiet` for a plan that can be approved by its ID, but never waits for approval. */
export const DRY_RUN = 2

/** Matches the plans that replace earlier ones: all except unapproved dry runs. */
export const replacesEarlierPlans = (table: string): RawBuilder<boolean> =>
  sql`(${sql.ref(`${table}.quiet`)} <> ${sql.lit(DRY_RUN)} or ${sql.ref(`${table}.approved_at`)} is not null)`

const pack = ({ base, bytes, ...row }: PlanRow): Schema['forecast'] => ({
  json_version: JSON_VERSION,
  ...row,
  base_revision: base,
  bytes: bytes.length < COMPRESS_FROM_BYTES ? bytes : gzipSync(bytes),
})

const refOf = ({
  id,
  json_version = JSON_VERSION,
}: Pick<PlanRow, 'id' | 'json_version'>): StoredJsonRowRef => ({
  table: 'forecast',
  id,
  version: json_version,
})

/**
 * Converts a database row to a `PlanRow`, decompressing the plan if it starts with gzip's first byte, which
 * JSON never does.
 */
const unpack = (stored: Schema['forecast'] | undefined): PlanRow | null => {
  if (stored === undefined) return null
  const { base_revision: base, bytes, ...row } = stored
  try {
    return { ...row, base, bytes: bytes[0] === 0x1f ? gunzipSync(bytes) : bytes }
  } catch {
    throw invalidRowError(refOf(row), "is invalid (plan: it can't be decompressed)")
  }
}

/** Returns the bytes that are stored and hashed. `settled` is the released name of the resolved config. */
export const encodePlan = ({ resolved, ...plan }: Plan): Buffer =>
  Buffer.from(canonicalJson({ ...plan, settled: resolved } as unknown as Json))

/** Parses, upgrades and validates the plan in a row. The row's bytes are left unchanged. */
export const parsePlanRow = (row: PlanRow): Plan => {
  const { settled, ...plan } = parseStoredJson(JSON_DOCUMENTS.plan, row.bytes.toString('utf8'), refOf(row))
  return { ...plan, resolved: settled }
}

export const insertPlan = async (db: Db, row: PlanRow): Promise<void> => {
  await db.insertInto('forecast').values(pack(row)).execute()
}

export const readPlanRow = async (db: Db, id: string): Promise<PlanRow | null> =>
  unpack(await db.selectFrom('forecast').selectAll().where('id', '=', id).executeTakeFirst())

/** Reads a plan, or null if it isn't stored. */
export const findPlan = async (db: Db, id: string): Promise<Plan | null> => {
  const row = await readPlanRow(db, id)
  return row && parsePlanRow(row)
}

/** Reads a run's plan, which is stored for as long as the run. */
export const readPlan = async (db: Db, id: string): Promise<Plan> => {
  const plan = await findPlan(db, id)
  if (plan === null) throw new Error(`plan ${id} is gone`)
  return plan
}

/** Reads the hash of a plan's bytes, or null if there is no such plan. */
export const readPlanHash = async (db: Db, id: string): Promise<string | null> =>
  (await db.selectFrom('forecast').select('hash').where('id', '=', id).executeTakeFirst())?.hash ?? null

export const countPlanSteps = ({ phases }: Pick<Plan, 'phases'>): number =>
  phases.reduce((sum, { lines }) => sum + lines.length, 0)

/**
 * Reads the ids of the plans awaiting approval, by cluster name, for all existing clusters or just for
 * `only`. A cluster's newest plan, not counting dry runs, awaits approval unless it is approved, is out of
 * date, has errors or changes nothing.
 */
export const readPendingPlans = async (db: Db, only?: string): Promise<ReadonlyMap<string, string>> => {
  // These columns are all indexed, so the plans themselves, which may be large, aren't read.
  const rows = await db
    .selectFrom('cluster')
    .select((by) => {
      const newest = by
        .selectFrom('forecast')
        .whereRef('forecast.cluster', '=', 'cluster.name')
        .where(replacesEarlierPlans('forecast'))
        .orderBy(INSERTION_ORDER, 'desc')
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
    .orderBy('name')
    .execute()
  return new Map(
    rows.flatMap(({ name, id, approvedAt, quiet, base, ...cluster }) =>
      id === null ||
      approvedAt !== null ||
      quiet === 1 ||
      (base !== null && base !== planBaseVersionOf(cluster))
        ? []
        : [[name, id] as const],
    ),
  )
}

/** Reads the id of the run that a plan has started or that continues with it, or null. */
export const readRunIdOfPlan = async (db: Db, id: string): Promise<string | null> => {
  const runs = db.selectFrom('run').select('id')
  const own = runs.where((by) => by('forecast_id', '=', id).or('new_forecast_id', '=', id))
  return (await own.executeTakeFirst())?.id ?? null
}

export type PlanApproval = { readonly id: string; readonly by: string; readonly at: number }

/** Marks a plan as approved. Throws `resource.conflict` if it already is. */
export const markPlanApproved = async (db: Db, approval: PlanApproval): Promise<void> => {
  const result = await db
    .updateTable('forecast')
    .set({ approved_at: approval.at, approved_by: approval.by })
    .where('id', '=', approval.id)
    .where('approved_at', 'is', null)
    .executeTakeFirst()
  if (result.numUpdatedRows !== 1n)
    throw new DroverError('resource.conflict', 'this plan has already been approved')
}

/** Filters plans by cluster (null for all), approval and time, with a limit. */
export type PlanFilter = {
  readonly cluster: string | null
  /** The cluster's UID, to choose among clusters that have had the same name. Defaults to the most recent one. */
  readonly uid?: string | null | undefined
  readonly isApproved: boolean
  readonly withoutDryRuns?: boolean
  readonly before?: number
  readonly limit: number
}

/** Reads the ids of matching plans, newest first. Approved plans are ordered by approval time. */
export const readPlanIds = async (db: Db, filter: PlanFilter): Promise<readonly string[]> => {
  const { cluster, uid = null, isApproved, before = Number.MAX_SAFE_INTEGER, limit } = filter
  const time = isApproved ? 'approved_at' : 'created_at'
  const rows = await db
    .selectFrom('forecast')
    .select('id')
    .where(time, '<', before)
    .$if(cluster !== null, (query) => query.where('cluster', '=', cluster ?? ''))
    .$if(cluster !== null && uid === null, (query) => query.where(belongsToLatestCluster('forecast')))
    .$if(uid !== null, (query) => query.where('cluster_uid', '=', uid))
    .$if(filter.withoutDryRuns === true, (query) => query.where(replacesEarlierPlans('forecast')))
    .$if(isApproved, (query) => query.orderBy(time, 'desc'))
    .orderBy(INSERTION_ORDER, 'desc')
    .limit(limit)
    .execute()
  return rows.map(({ id }) => id)
}
