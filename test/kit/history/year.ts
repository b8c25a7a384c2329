import { sql } from 'kysely'
import { deleteExpiredRows } from '../../../packages/coordinator/src/clusters/prune-history.ts'
import { transact } from '../../../packages/coordinator/src/store/transact.ts'
import type { TestCoordinator } from '../coordinator/coordinator.ts'

const DAY_MS = 86_400_000
const WEEKS = 52
const LETTERS = 'abcdefghijklmnopqrstuvwxyz'

/**
 * SQL that copies each cluster's first plan, its execution and its steps into temporary tables, as templates
 * for the generated history.
 */
const TEMPLATE_TABLES = [
  'CREATE TEMP TABLE first_forecast AS SELECT * FROM forecast',
  'CREATE TEMP TABLE first_run AS SELECT * FROM run',
  'CREATE TEMP TABLE first_order AS SELECT * FROM orders WHERE run_id IS NOT NULL',
  "CREATE TEMP TABLE change AS SELECT * FROM first_order WHERE kind IN ('k3s.config', 'k3s.start')",
  "CREATE TEMP TABLE upkeep AS SELECT * FROM first_order WHERE kind = 'schedule.set' GROUP BY run_id",
  `CREATE TEMP TABLE place AS WITH RECURSIVE up(value) AS (SELECT 0 UNION ALL SELECT value + 1 FROM up WHERE value < 200)
   SELECT value FROM up`,
]

const ORDER_COLUMNS = `request_id, cluster, host_id, kind, action_key, class, change_host, attempt, state, bytes, signature`

/**
 * The ID suffixes of one week's rows: `of` for executed plans and their steps, and `beside` for rows that
 * belong to no executed plan.
 */
type IdSuffixes = { readonly of: string; readonly beside: string }

/**
 * Returns SQL that inserts a week of history per cluster, dated `to` (ms): an executed plan that reconfigures
 * and restarts all servers, two unapproved plans, a kubeconfig request and 28 backups.
 */
const weekOf = ({ of, beside }: IdSuffixes, to: number): readonly string[] => [
  `INSERT INTO forecast (id, cluster, hash, bytes, created_at, created_by, approved_at, approved_by)
   SELECT substr(id, 1, 13) || '${of}', cluster, hash, bytes, ${to}, created_by, ${to}, approved_by FROM first_forecast`,
  `INSERT INTO run (id, cluster, forecast_id, state, spent, approved_by, started_at, ended_at, planned)
   SELECT substr(id, 1, 14) || '${of}', cluster, substr(forecast_id, 1, 13) || '${of}', state, spent, approved_by,
     ${to}, ${to}, planned FROM first_run`,
  `INSERT INTO orders (id, run_id, ${ORDER_COLUMNS}, created_at, ended_at)
   SELECT substr(id, 1, 14) || '${of}', substr(run_id, 1, 14) || '${of}', ${ORDER_COLUMNS}, ${to}, ${to} FROM change`,
  `INSERT INTO forecast (id, cluster, hash, bytes, created_at, created_by)
   SELECT substr(id, 1, 12) || place.value || '${beside}', cluster, hash, bytes, ${to}, created_by
   FROM first_forecast, place WHERE value BETWEEN 2 AND 3`,
  `INSERT INTO request (id, kind, cluster, params, asked_by, asked_at, state)
   SELECT 'req-' || substr(id, 5, 10) || '${of}', 'kubeconfig', cluster, '{"sealTo":""}', approved_by, ${to}, 'done' FROM first_run`,
  `INSERT INTO orders (id, run_id, ${ORDER_COLUMNS}, created_at, ended_at)
   SELECT substr(id, 1, 12) || char(97 + place.value / 26, 97 + place.value % 26) || '${beside}', NULL, ${ORDER_COLUMNS}, ${to}, ${to}
   FROM upkeep, place WHERE value < 28`,
]

/** Fills the tables that are capped by count: 200 scheduled job results per host, and 100,000 events. */
const fillCappedTables = (to: number): readonly string[] => [
  `INSERT INTO orders (id, run_id, ${ORDER_COLUMNS}, created_at, ended_at)
   SELECT host_id || '/' || what || '-snapshot-' || strftime('%Y%m%dt%H%Mz', at / 1000, 'unixepoch') || '/1', NULL,
     NULL, cluster, host_id, CASE what WHEN 'sched' THEN 'snapshot.take' ELSE 'snapshot.delete' END,
     'snapshot.take@' || host_id || '#' || what || '-snapshot-' || at, 'prepare', NULL, 1, state, x'', x'', at, at
   FROM (SELECT *, ${to} - place.value * ${DAY_MS / 4} AS at FROM first_order, place
     WHERE value < 100 AND id IN (SELECT max(id) FROM first_order GROUP BY host_id)), (SELECT 'sched' AS what UNION SELECT 'prune')`,
  `INSERT INTO event (at, cluster, host, run, said)
   SELECT ${to}, cluster, host, run, said FROM event, place LIMIT 100000`,
]

/** Writes a year of history to the database. Old rows are pruned each week, which the coordinator does hourly. */
export const simulateYearOfHistory = async ({ context, clock }: TestCoordinator): Promise<void> => {
  const run = (statements: readonly string[]): Promise<void> =>
    transact(context.db, async (trx) => {
      for (const statement of statements) await sql.raw(statement).execute(trx)
    })
  await run(TEMPLATE_TABLES)
  for (let week = 0; week < WEEKS; week += 1) {
    clock.advance(7 * DAY_MS)
    const letter = `week${LETTERS[week % 26] ?? ''}`
    const ids = { of: `${letter}${week < 26 ? 'w' : 'x'}`, beside: `${letter}${week < 26 ? 'y' : 'z'}` }
    await run(weekOf(ids, clock.now()))
    await deleteExpiredRows(context, { pause: 0 })
  }
  await run(fillCappedTables(clock.now()))
}
