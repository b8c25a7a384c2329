import { AUDIT_RETENTION_DAYS, DAY_MS } from '@drover/protocol'
import { type ExpressionBuilder, type ExpressionWrapper, sql, type SqlBool } from 'kysely'
import { pruneAuditLog } from './auth/audit.ts'
import { belongsToLatestCluster } from './cluster-identities.ts'
import type { Db } from './db.ts'
import { DRY_RUN, replacesEarlierPlans } from './plans.ts'
import { pruneEndedRollouts, pruneUnapprovedRollouts } from './rollouts.ts'
import type { Schema } from './schema.ts'
import { transact } from './transact.ts'

/**
 * How many days one kind of history is kept. `stays` describes the exempt rows. `forget` deletes up to `max`
 * rows older than `before` (in milliseconds) and returns the count, which is below `max` once none are left.
 */
export type RetentionRule = {
  readonly what: string
  readonly days: number
  readonly stays: string
  readonly forget: (db: Db, before: number, max: number) => Promise<number>
}

type Condition = ExpressionWrapper<Schema, never, SqlBool>

/** Matches the last run of an existing cluster, which is kept with its plan and orders. */
const isLastRun = (by: ExpressionBuilder<Schema, 'run'>): Condition =>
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
  ]) as unknown as Condition

/** Matches the plans that have a text which no later approved plan of an existing cluster replaces. */
const hasCurrentText = (plan: string) => sql<boolean>`exists (
  select 1 from forecast own join forecast_note on forecast_note.id = own.id
  where own.id = ${sql.ref(plan)} and spec is not null and own.cluster_uid in (select uid from cluster)
    and not exists (
      select 1 from forecast later join forecast_note note on note.id = later.id
      where later.cluster = own.cluster and later.approved_at > own.approved_at and note.spec is not null))`

/** A plan that has only changed a spec's text is approved without a run. */
const pruneSavedTexts: RetentionRule['forget'] = async (db, before, max) => {
  const old = db
    .selectFrom('forecast')
    .select('id')
    .where('approved_at', '<', before)
    .where('quiet', '<>', 0)
    .where('id', 'not in', db.selectFrom('run').select('forecast_id'))
    .where((by) => by.not(hasCurrentText('forecast.id')))
    .limit(max)
  return countOf(await db.deleteFrom('forecast').where('id', 'in', old).executeTakeFirst())
}

const pruneRuns: RetentionRule['forget'] = async (db, before, max) => {
  const runs = await db
    .selectFrom('run')
    .select(['id', 'forecast_id'])
    .where('ended_at', '<', before)
    .where((by) => by.not(isLastRun(by)))
    .where((by) => by.not(hasCurrentText('run.forecast_id')))
    .where('id', 'not in', db.selectFrom('cluster').select('spec_run').where('spec_run', 'is not', null))
    .limit(max)
    .execute()
  if (runs.length === 0) return pruneSavedTexts(db, before, max)
  const ids = runs.map(({ id }) => id)
  await db.deleteFrom('orders').where('run_id', 'in', ids).execute()
  await db.deleteFrom('run').where('id', 'in', ids).execute()
  const plans = runs.map(({ forecast_id }) => forecast_id)
  await db.deleteFrom('forecast').where('id', 'in', plans).execute()
  return runs.length
}

const prunePlans: RetentionRule['forget'] = async (db, before, max) => {
  const old = db
    .selectFrom('forecast')
    .select('id')
    .where('approved_at', 'is', null)
    .where('created_at', '<', before)
    .where((by) =>
      by.not(
        by.exists(by.selectFrom('run').select('run.id').whereRef('run.new_forecast_id', '=', 'forecast.id')),
      ),
    )
    .where((by) =>
      by.not(
        by.exists(
          by
            .selectFrom('rollout_item')
            .innerJoin('rollout', 'rollout.id', 'rollout_item.rollout_id')
            .select('rollout.id')
            .whereRef('rollout_item.forecast_id', '=', 'forecast.id')
            .where('rollout.ended_at', 'is', null),
        ),
      ),
    )
    .where((by) =>
      by.or([
        by('cluster', 'not in', by.selectFrom('cluster').select('name')),
        by.exists(
          by
            .selectFrom('forecast as later')
            .select('later.id')
            .whereRef('later.cluster', '=', 'forecast.cluster')
            .whereRef('later.created_at', '>', 'forecast.created_at')
            .where((of) => of.or([replacesEarlierPlans('later'), of('forecast.quiet', '=', DRY_RUN)])),
        ),
      ]),
    )
    .limit(max)
  return countOf(await db.deleteFrom('forecast').where('id', 'in', old).executeTakeFirst())
}

const pruneRunOrders: RetentionRule['forget'] = async (db, before, max) => {
  const old = db
    .selectFrom('orders')
    .innerJoin('run', 'run.id', 'orders.run_id')
    .select('orders.id')
    .where('orders.ended_at', '<', before)
    .where((by) => by.not(isLastRun(by as unknown as ExpressionBuilder<Schema, 'run'>)))
    .limit(max)
  return countOf(await db.deleteFrom('orders').where('id', 'in', old).executeTakeFirst())
}

/** The results of hosts' scheduled jobs have no signature. `scheduled-jobs.ts` prunes those by count instead. */
const NO_SIGNATURE = Buffer.alloc(0)

const pruneStandaloneOrders: RetentionRule['forget'] = async (db, before, max) => {
  const old = db
    .selectFrom('orders')
    .select('id')
    .where('run_id', 'is', null)
    .where('signature', '<>', NO_SIGNATURE)
    .where('ended_at', '<', before)
    .limit(max)
  return countOf(await db.deleteFrom('orders').where('id', 'in', old).executeTakeFirst())
}

const pruneRequests: RetentionRule['forget'] = async (db, before, max) => {
  const old = db
    .selectFrom('request')
    .select('id')
    .where('asked_at', '<', before)
    .where('state', '!=', 'open')
    .where((by) =>
      by.or([
        by('kind', '!=', 'snapshot'),
        by('cluster', 'not in', by.selectFrom('cluster').select('name')),
        by.not(belongsToLatestCluster('request')),
      ]),
    )
    .limit(max)
  return countOf(await db.deleteFrom('request').where('id', 'in', old).executeTakeFirst())
}

const pruneEvents: RetentionRule['forget'] = async (db, before, max) => {
  const oldest = db.selectFrom('event').select('seq').orderBy('seq').limit(max)
  return countOf(
    await db.deleteFrom('event').where('seq', 'in', oldest).where('at', '<', before).executeTakeFirst(),
  )
}

const pruneIdempotentResponses: RetentionRule['forget'] = async (db, before, max) => {
  const old = db.selectFrom('idempotency').select(['key', 'principal']).where('at', '<', before).limit(max)
  const rows = await old.execute()
  for (const { key, principal } of rows)
    await db.deleteFrom('idempotency').where('key', '=', key).where('principal', '=', principal).execute()
  return rows.length
}

const countOf = ({ numDeletedRows }: { readonly numDeletedRows: bigint }): number => Number(numDeletedRows)

/** How long each kind of history is kept. Must match docs/reference/retention.md. */
export const RETENTION_RULES: readonly RetentionRule[] = [
  {
    what: 'runs and their approved plans',
    days: 365,
    stays:
      'the last run of each cluster, the last one that applied its spec, the one with its spec text, and runs that are open',
    forget: pruneRuns,
  },
  {
    what: 'steps of runs, with their results',
    days: 30,
    stays: 'the steps of the last run of each cluster',
    forget: pruneRunOrders,
  },
  {
    what: 'steps outside runs: manual snapshots, kubeconfigs, failed backups',
    days: 14,
    stays: 'steps that have not ended',
    forget: pruneStandaloneOrders,
  },
  {
    what: 'plans that nobody approved',
    days: 30,
    stays: 'the newest plan of each cluster, and the plans of open rollouts',
    forget: prunePlans,
  },
  {
    what: 'requests for a kubeconfig, snapshot, restore or deletion',
    days: 365,
    stays: 'requests that are open, and those for snapshots of clusters that exist',
    forget: pruneRequests,
  },
  { what: 'rollouts that have ended', days: 90, stays: '–', forget: pruneEndedRollouts },
  { what: 'rollouts that nobody approved', days: 7, stays: '–', forget: pruneUnapprovedRollouts },
  { what: 'events', days: 365, stays: 'at most the newest 100,000', forget: pruneEvents },
  {
    what: 'the audit log',
    days: AUDIT_RETENTION_DAYS,
    stays: 'the newest expired entry',
    forget: pruneAuditLog,
  },
  { what: 'responses to an Idempotency-Key', days: 1, stays: '–', forget: pruneIdempotentResponses },
]

/** Deletes up to `max` of a rule's expired rows in one transaction, and returns their number. */
export const pruneExpiredRowBatch = (
  db: Db,
  rule: RetentionRule,
  { now, max }: { readonly now: number; readonly max: number },
): Promise<number> => transact(db, (trx) => rule.forget(trx, now - rule.days * DAY_MS, max))
