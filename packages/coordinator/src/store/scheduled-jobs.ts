import type { HostId } from '@drover/protocol'
import type { Db } from './db.ts'
import { type ScheduledJob, scheduledJobOf } from './scheduled-job.ts'
import { fromOrderRow, type OrderRow, writeOrder } from './orders.ts'

/** How many scheduled job results are stored per host. */
const MAX_STORED_JOBS = 200
/** How many of a host's scheduled snapshot results are kept in memory. */
export const MAX_CACHED_JOBS = 40

/** Returns the half-open id range that matches a prefix, so that the query can use the index. Ids are ASCII. */
const prefixRange = (start: string): readonly [string, string] => [start, `${start}~`]

/** Stores a scheduled job's result and deletes that host's oldest ones. */
export const insertScheduledJob = async (db: Db, row: OrderRow): Promise<void> => {
  await writeOrder(db, row)
  const [from, to] = prefixRange(`${row.host}/`)
  const kept = db
    .selectFrom('orders')
    .select('id')
    .where('id', '>=', from)
    .where('id', '<', to)
    .orderBy('created_at', 'desc')
    .orderBy('ended_at', 'desc')
    .orderBy('id')
    .limit(MAX_STORED_JOBS)
  await db
    .deleteFrom('orders')
    .where('id', '>=', from)
    .where('id', '<', to)
    .where('id', 'not in', kept)
    .execute()
}

/** Reads a host's scheduled snapshot results, by scheduled time and then by attempt, newest first. */
export const readScheduledJobs = async (db: Db, host: HostId): Promise<ScheduledJob[]> =>
  (
    await db
      .selectFrom('orders')
      .selectAll()
      .where('id', '>=', prefixRange(`${host}/sched-`)[0])
      .where('id', '<', prefixRange(`${host}/sched-`)[1])
      .orderBy('created_at', 'desc')
      .orderBy('attempt', 'desc')
      .orderBy('id')
      .limit(MAX_CACHED_JOBS)
      .execute()
  ).flatMap((row) => scheduledJobOf(fromOrderRow(row)) ?? [])
