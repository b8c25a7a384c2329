import { sql } from 'kysely'
import * as z from 'zod'
import type { Db } from '../db.ts'
import { postgresDb } from './dialect.ts'
import { parsePostgresUrl } from './parse-url.ts'
import { openSession } from './session.ts'
import { DATABASE_NOW, sharedTables } from './shared-file-rows.ts'

/**
 * Opens a standby's connection, which is only for the shared tables. It works with any schema version that
 * the active coordinator may have.
 */
export const connectAsStandby = async (url: string) => {
  const session = await openSession(parsePostgresUrl(url))
  return { db: postgresDb(session), lost: session.lost, close: session.close }
}

const DetailsSchema = z.object({
  name: z.string(),
  version: z.string(),
  urls: z.array(z.string()),
  /** The IP addresses of the coordinator's machine, and the port that the coordinator listens on. */
  addresses: z.array(z.string()),
  port: z.number(),
  isActive: z.boolean(),
  pendingFiles: z.number(),
  problem: z.string().nullable(),
})

/** What a coordinator last reported about itself. */
export type CoordinatorDetails = z.infer<typeof DetailsSchema>
export type CoordinatorRow = CoordinatorDetails & { readonly id: string; readonly ageMs: number }

export const writeCoordinator = async (db: Db, id: string, details: CoordinatorDetails): Promise<void> => {
  const row = { details: JSON.stringify(details), seen_at: DATABASE_NOW }
  await sharedTables(db)
    .insertInto('coordinator')
    .values({ id, ...row })
    .onConflict((on) => on.column('id').doUpdateSet(row))
    .execute()
}

export const readCoordinators = async (db: Db): Promise<CoordinatorRow[]> => {
  const rows = await sharedTables(db)
    .selectFrom('coordinator')
    .select(['id', 'details', sql<number>`${DATABASE_NOW} - seen_at`.as('ageMs')])
    .orderBy('id')
    .execute()
  return rows.map(({ details, ...row }) => ({ ...row, ...DetailsSchema.parse(JSON.parse(details)) }))
}

export const deleteCoordinator = async (db: Db, id: string): Promise<void> => {
  await sharedTables(db).deleteFrom('coordinator').where('id', '=', id).execute()
}
