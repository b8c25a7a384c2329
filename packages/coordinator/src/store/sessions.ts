import type { Time } from '@drover/protocol'
import type { Db } from './db.ts'
import type { Schema } from './schema.ts'

/** A stored session of the web page. */
export type SessionRow = Schema['session']

/** So many sessions one token has at most: the oldest give way. */
const MOST = 100

/** Stores a new one, and lets go of those that have ended. */
export const insertSession = async (db: Db, row: SessionRow): Promise<void> => {
  const own = db.selectFrom('session').select('cookie').where('token_id', '=', row.token_id)
  const beyond = own
    .orderBy('input_at', 'desc')
    .limit(MOST)
    .offset(MOST - 1)
  await db
    .deleteFrom('session')
    .where((by) => by.or([by('ends_at', '<=', row.since), by('cookie', 'in', beyond)]))
    .execute()
  await db.insertInto('session').values(row).execute()
}

/** The session with this digest of its cookie, or null. */
export const readSession = async (db: Db, cookie: string): Promise<SessionRow | null> =>
  (await db.selectFrom('session').selectAll().where('cookie', '=', cookie).executeTakeFirst()) ?? null

/** Notes that somebody has used the page. */
export const noteInput = async (db: Db, cookie: string, at: Time): Promise<void> =>
  void (await db.updateTable('session').set({ input_at: at }).where('cookie', '=', cookie).execute())

/** Ends one. */
export const deleteSession = async (db: Db, cookie: string): Promise<void> =>
  void (await db.deleteFrom('session').where('cookie', '=', cookie).execute())
