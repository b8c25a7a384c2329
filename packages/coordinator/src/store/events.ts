import type { Event, Message, Time } from '@drover/protocol'
import type { Selectable } from 'kysely'
import type { AuditFilter } from './auth/audit.ts'
import { firstLogSeqOf } from './cluster-identities.ts'
import type { Db } from './db.ts'
import { JSON_DOCUMENTS, JSON_VERSION, parseStoredJson } from './json/index.ts'
import type { Schema } from './schema.ts'

/** An event before it is stored and gets its sequence number. */
export type NewEvent = {
  readonly at: Time
  readonly cluster?: string | null
  readonly host?: string | null
  readonly run?: string | null
  readonly said: Message
}

const MAX_EVENTS = 100_000

const fromRow = ({ said: message, json_version, ...row }: Selectable<Schema['event']>): Event => ({
  ...row,
  said: parseStoredJson(JSON_DOCUMENTS.message, message, {
    table: 'event',
    id: row.seq,
    version: json_version,
  }),
})

/** Appends an event and returns it with its sequence number. */
export const appendEvent = async (db: Db, event: NewEvent): Promise<Event> => {
  const row = {
    at: event.at,
    cluster: event.cluster ?? null,
    host: event.host ?? null,
    run: event.run ?? null,
  }
  const { seq } = await db
    .insertInto('event')
    .values({ ...row, said: JSON.stringify(event.said), json_version: JSON_VERSION })
    .returning('seq')
    .executeTakeFirstOrThrow()
  if (seq % 1000 === 0)
    await db
      .deleteFrom('event')
      .where('seq', '<', seq - MAX_EVENTS)
      .execute()
  return { seq, ...row, said: event.said }
}

/**
 * Reads the sequence number of the first event of the cluster with this name. Earlier events belong to its
 * predecessors.
 */
export const readFirstEventSeq = async (db: Db, cluster: string): Promise<number> =>
  (await db.selectNoFrom(firstLogSeqOf(cluster, 'first_event').as('seq')).executeTakeFirstOrThrow()).seq

/** Reads up to `limit` events after a sequence number, oldest first. */
export const readEvents = async (db: Db, after: number, limit: number): Promise<Event[]> => {
  const rows = await db
    .selectFrom('event')
    .selectAll()
    .where('seq', '>', after)
    .orderBy('seq')
    .limit(limit)
    .execute()
  return rows.map(fromRow)
}

/**
 * Reads the events before a sequence number, newest first. A cluster filter also matches the events of the
 * hosts named in `members`.
 */
export const readEventsBefore = async (
  db: Db,
  { before, cluster, host, limit }: AuditFilter,
  members: readonly string[],
): Promise<Event[]> => {
  const rows = await db
    .selectFrom('event')
    .selectAll()
    .where('seq', '<', before)
    .$if(cluster !== null, (query) =>
      query
        .where('seq', '>=', firstLogSeqOf(cluster ?? '', 'first_event'))
        .where((by) =>
          by.or([
            by('cluster', '=', cluster),
            by.and([by('cluster', 'is', null), by('host', 'in', members)]),
          ]),
        ),
    )
    .$if(host !== null, (query) => query.where('host', '=', host))
    .orderBy('seq', 'desc')
    .limit(limit)
    .execute()
  return rows.map(fromRow)
}
