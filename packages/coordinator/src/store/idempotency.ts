import type { Db } from './db.ts'

const DAY = 86_400_000

/** The stored response to an earlier request with the same Idempotency-Key. */
export type Replay = { readonly digest: string; readonly status: number; readonly body: string }

/** Reads the stored response for a principal's Idempotency-Key, or null. */
export const readReplay = async (db: Db, key: string, principal: string): Promise<Replay | null> =>
  (await db
    .selectFrom('idempotency')
    .select(['digest', 'status', 'body'])
    .where('key', '=', key)
    .where('principal', '=', principal)
    .executeTakeFirst()) ?? null

/** Stores a response for a day. */
export const writeReplay = async (
  db: Db,
  row: Replay & { readonly key: string; readonly principal: string; readonly at: number },
): Promise<void> => {
  await db
    .deleteFrom('idempotency')
    .where('at', '<', row.at - DAY)
    .execute()
  await db
    .insertInto('idempotency')
    .values(row)
    .onConflict((on) => on.columns(['key', 'principal']).doNothing())
    .execute()
}
