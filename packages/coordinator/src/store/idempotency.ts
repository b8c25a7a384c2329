import { DAY_MS } from '@drover/protocol'
import type { Db } from './db.ts'

/** The stored response to an earlier request with the same Idempotency-Key. */
export type IdempotentResponse = { readonly digest: string; readonly status: number; readonly body: string }

/** Reads the stored response for a principal's Idempotency-Key, or null. */
export const readIdempotentResponse = async (
  db: Db,
  key: string,
  principal: string,
): Promise<IdempotentResponse | null> =>
  (await db
    .selectFrom('idempotency')
    .select(['digest', 'status', 'body'])
    .where('key', '=', key)
    .where('principal', '=', principal)
    .executeTakeFirst()) ?? null

/** Stores a response for a day. */
export const writeIdempotentResponse = async (
  db: Db,
  row: IdempotentResponse & { readonly key: string; readonly principal: string; readonly at: number },
): Promise<void> => {
  await db
    .deleteFrom('idempotency')
    .where('at', '<', row.at - DAY_MS)
    .execute()
  await db
    .insertInto('idempotency')
    .values(row)
    .onConflict((on) => on.columns(['key', 'principal']).doNothing())
    .execute()
}
