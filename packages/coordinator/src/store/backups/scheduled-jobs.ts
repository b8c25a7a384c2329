import type { HostId } from '@drover/protocol'
import { sql } from 'kysely'
import type { Db } from '../db.ts'
import { type ScheduledJob, scheduledJobOf } from './scheduled-job.ts'
import { fromOrderRow, type OrderRow, writeOrder } from '../orders.ts'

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

/**
 * Hosts are read in batches, because each query is a round trip to PostgreSQL and a takeover waits for every
 * query.
 */
const HOSTS_PER_QUERY = 100

const readNewestRows = (db: Db, hosts: readonly HostId[]) => {
  const ranges = hosts.map((host) => prefixRange(`${host}/sched-`))
  const ranked = db
    .selectFrom('orders')
    .selectAll()
    .select(
      sql<number>`row_number() over (partition by host_id order by created_at desc, attempt desc, id)`.as(
        'place',
      ),
    )
    .where((by) => by.or(ranges.map(([from, to]) => by.and([by('id', '>=', from), by('id', '<', to)]))))
  return db
    .selectFrom(ranked.as('ranked'))
    .selectAll()
    .where('place', '<=', MAX_CACHED_JOBS)
    .orderBy('place')
    .execute()
}

/** Reads each host's scheduled snapshot results, by scheduled time and then by attempt, newest first. */
export const readScheduledJobs = async (
  db: Db,
  hosts: readonly HostId[],
): Promise<ReadonlyMap<HostId, readonly ScheduledJob[]>> => {
  const jobs = new Map(hosts.map((host): [HostId, ScheduledJob[]] => [host, []]))
  for (let at = 0; at < hosts.length; at += HOSTS_PER_QUERY)
    for (const row of await readNewestRows(db, hosts.slice(at, at + HOSTS_PER_QUERY))) {
      const order = fromOrderRow(row)
      const job = scheduledJobOf(order)
      if (job !== null) jobs.get(order.host)?.push(job)
    }
  return jobs
}
