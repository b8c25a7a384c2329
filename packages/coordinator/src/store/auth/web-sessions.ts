import type { Time } from '@drover/protocol'
import type { Db } from '../db.ts'
import { insertionOrder } from '../insertion-order.ts'
import type { Schema } from '../schema.ts'

export type WebSessionRow = Schema['session']

/** The least recently used sessions of a token are evicted beyond this limit. */
const MAX_SESSIONS_PER_TOKEN = 100

/** Inserts a web session, and deletes expired ones and those over the limit. */
export const insertSession = async (db: Db, row: WebSessionRow): Promise<void> => {
  const own = db.selectFrom('session').select('cookie').where('token_id', '=', row.token_id)
  const excess = own
    .orderBy('input_at', 'desc')
    .orderBy(insertionOrder('session'), 'desc')
    .limit(MAX_SESSIONS_PER_TOKEN)
    .offset(MAX_SESSIONS_PER_TOKEN - 1)
  await db
    .deleteFrom('session')
    .where((by) => by.or([by('ends_at', '<=', row.since), by('cookie', 'in', excess)]))
    .execute()
  await db.insertInto('session').values(row).execute()
}

/** Reads a web session by its cookie's digest, or null. */
export const readSession = async (db: Db, cookie: string): Promise<WebSessionRow | null> =>
  (await db.selectFrom('session').selectAll().where('cookie', '=', cookie).executeTakeFirst()) ?? null

/** Records when the user last interacted with the web page. */
export const recordSessionActivity = async (db: Db, cookie: string, at: Time): Promise<void> => {
  await db.updateTable('session').set({ input_at: at }).where('cookie', '=', cookie).execute()
}

export const deleteSession = async (db: Db, cookie: string): Promise<void> => {
  await db.deleteFrom('session').where('cookie', '=', cookie).execute()
}
