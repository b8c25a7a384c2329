import { AUDIT_DAYS } from '@drover/protocol'
import { type ExpressionBuilder, type ExpressionWrapper, sql, type SqlBool } from 'kysely'
import { forgetAudit } from './audit.ts'
import { isOfLatest } from './cluster-identities.ts'
import type { Db } from './db.ts'
import type { Schema } from './schema.ts'

const DAY = 86_400_000

/**
 * How many days one kind of history is kept, and which rows are exempt (`stays`). `forget` deletes up to
 * `max` rows older than a time in milliseconds and returns the count, which is below `max` once none are
 * left.
 */
export type Kept = {
  readonly what: string
  readonly days: number
  readonly stays: string
  readonly forget: (db: Db, before: number, most: number) => Promise<number>
}

type Is = ExpressionWrapper<Schema, never, SqlBool>

/** Matches the last run of an existing cluster, which is kept with its plan and orders. */
const isLastRun = (by: ExpressionBuilder<Schema, 'run'>): Is =>
  by.and([
    by('run.cluster', 'in', by.selectFrom('cluster').select('name')),
    by.not(
      by.exists(
        by
          .selectFrom('run as later')
          .select('later.id')
          .whereRef('later.cluster', '=', 'run.cluster')
          .where((of) =>
            of.or([of('later.ended_at', 'is', null), of('later.ended_at', '>', of.ref('run.ended_at'))]),
          ),
      ),
    ),
  ]) as unknown as Is

const forgetRuns: Kept['forget'] = async (db, before, most) => {
  const runs = await db
    .selectFrom('run')
    .select(['id', 'forecast_id'])
    .where('ended_at', '<', before)
    .where((by) => by.not(isLastRun(by)))
    .limit(most)
    .execute()
  if (runs.length === 0) return 0
  const ids = runs.map(({ id }) => id)
  await db.deleteFrom('orders').where('run_id', 'in', ids).execute()
  await db.deleteFrom('run').where('id', 'in', ids).execute()
  const plans = runs.map(({ forecast_id }) => forecast_id)
  await db.deleteFrom('forecast').where('id', 'in', plans).execute()
  return runs.length
}

const forgetPlans: Kept['forget'] = async (db, before, most) => {
  const old = db
    .selectFrom('forecast')
    .select('id')
    .where('approved_at', 'is', null)
    .where('created_at', '<', before)
    .where((by) =>
      by.or([
        by('cluster', 'not in', by.selectFrom('cluster').select('name')),
        by.exists(
          by
            .selectFrom('forecast as later')
            .select('later.id')
            .whereRef('later.cluster', '=', 'forecast.cluster')
            .whereRef('later.created_at', '>', 'forecast.created_at'),
        ),
      ]),
    )
    .limit(most)
  return countOf(await db.deleteFrom('forecast').where('id', 'in', old).executeTakeFirst())
}

const forgetSteps: Kept['forget'] = async (db, before, most) => {
  const old = db
    .selectFrom('orders')
    .innerJoin('run', 'run.id', 'orders.run_id')
    .select('orders.id')
    .where('orders.ended_at', '<', before)
    .where((by) => by.not(isLastRun(by as unknown as ExpressionBuilder<Schema, 'run'>)))
    .limit(most)
  return countOf(await db.deleteFrom('orders').where('id', 'in', old).executeTakeFirst())
}

/** Scheduled jobs have no signature. They are pruned by count in `scheduled-jobs.ts`. */
const isOurs = sql<boolean>`signature <> x''`

const forgetUpkeep: Kept['forget'] = async (db, before, most) => {
  const old = db
    .selectFrom('orders')
    .select('id')
    .where('run_id', 'is', null)
    .where(isOurs)
    .where('ended_at', '<', before)
    .limit(most)
  return countOf(await db.deleteFrom('orders').where('id', 'in', old).executeTakeFirst())
}

const forgetRequests: Kept['forget'] = async (db, before, most) => {
  const old = db
    .selectFrom('request')
    .select('id')
    .where('asked_at', '<', before)
    .where('state', '!=', 'open')
    .where((by) =>
      by.or([
        by('kind', '!=', 'snapshot'),
        by('cluster', 'not in', by.selectFrom('cluster').select('name')),
        by.not(isOfLatest('request')),
      ]),
    )
    .limit(most)
  return countOf(await db.deleteFrom('request').where('id', 'in', old).executeTakeFirst())
}

const forgetEvents: Kept['forget'] = async (db, before, most) => {
  const first = await db.selectFrom('event').select('seq').orderBy('seq').limit(1).executeTakeFirst()
  const oldest = db.deleteFrom('event').where('seq', '<', (first?.seq ?? 0) + most)
  return countOf(await oldest.where('at', '<', before).executeTakeFirst())
}

const forgetReplays: Kept['forget'] = async (db, before, most) => {
  const old = db.selectFrom('idempotency').select(['key', 'principal']).where('at', '<', before).limit(most)
  const rows = await old.execute()
  for (const { key, principal } of rows)
    await db.deleteFrom('idempotency').where('key', '=', key).where('principal', '=', principal).execute()
  return rows.length
}

const countOf = ({ numDeletedRows }: { readonly numDeletedRows: bigint }): number => Number(numDeletedRows)

/** How long each kind of history is kept. Must match docs/reference/retention.md. */
export const RETENTION: readonly Kept[] = [
  {
    what: 'runs with the plans that were approved for them',
    days: 365,
    stays: 'the last run of each cluster, and runs that are open',
    forget: forgetRuns,
  },
  {
    what: 'steps of runs: what each host was told to do, and how it ended',
    days: 30,
    stays: 'the steps of the last run of each cluster',
    forget: forgetSteps,
  },
  {
    what: 'steps outside runs: snapshots that you asked for, their copies, kubeconfigs',
    days: 14,
    stays: 'steps that have not ended',
    forget: forgetUpkeep,
  },
  {
    what: 'plans that nobody approved',
    days: 30,
    stays: 'the newest plan of each cluster',
    forget: forgetPlans,
  },
  {
    what: 'requests: who asked for a kubeconfig, a snapshot, a restore or a deletion',
    days: 365,
    stays: 'requests that are open, and those for snapshots of clusters that exist',
    forget: forgetRequests,
  },
  { what: 'events', days: 365, stays: 'at most the newest 100,000', forget: forgetEvents },
  { what: 'the audit log', days: AUDIT_DAYS, stays: 'the newest line from before', forget: forgetAudit },
  { what: 'answers to an Idempotency-Key', days: 1, stays: '–', forget: forgetReplays },
]

/** Returns the time before which a rule's rows are deleted. */
export const endOf = ({ days }: Kept, now: number): number => now - days * DAY
