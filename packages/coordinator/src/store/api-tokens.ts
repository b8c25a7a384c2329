import type { ApiRole, Time } from '@drover/protocol'
import type { Db } from './db.ts'
import type { Schema } from './schema.ts'

/**
 * A stored API token: SHA-256 of its secret, its role and owner; `cluster`: the only one that it is for, or
 * null; `created_by`: null where root made it on the coordinator; `api_level`: its own default level, if any;
 * `rotated_from`: the token that it is a twin of.
 */
export type ApiTokenRow = Schema['api_token']

type Optional = 'cluster' | 'created_by' | 'api_level' | 'rotated_from'

/** A new one; it is for all clusters unless it says otherwise. */
export type NewApiToken = Omit<ApiTokenRow, Optional> & Partial<Pick<ApiTokenRow, Optional>>

/** True for a token that is neither revoked nor expired. */
export const isValidToken = (row: ApiTokenRow, now: Time): boolean =>
  row.revoked_at === null && row.expires_at > now

/** Stores a new API token. */
export const insertApiToken = async (db: Db, row: NewApiToken): Promise<void> => {
  await db.insertInto('api_token').values(row).execute()
}

/** Stores an API token as it is from now on. */
export const writeApiToken = async (db: Db, row: ApiTokenRow): Promise<void> => {
  await db
    .insertInto('api_token')
    .values(row)
    .onConflict((on) => on.column('id').doUpdateSet({ revoked_at: row.revoked_at, api_level: row.api_level }))
    .execute()
}

/** One API token by id, or null; read at every request, so that a revocation holds at once. */
export const readApiToken = async (db: Db, id: string): Promise<ApiTokenRow | null> =>
  (await db.selectFrom('api_token').selectAll().where('id', '=', id).executeTakeFirst()) ?? null

/** All API tokens, newest first. */
export const readApiTokens = (db: Db): Promise<ApiTokenRow[]> =>
  db.selectFrom('api_token').selectAll().orderBy('created_at', 'desc').execute()

/** Who is asking: the owner of a token, its role, and the only cluster that it is for (null: all). */
export type Principal = {
  readonly name: string
  readonly role: ApiRole
  readonly cluster: string | null
  /** The token; null for whoever needs none. */
  readonly token: ApiTokenRow | null
  /** Where it is the web page that asks, with the token of whoever opened it. */
  readonly session?: Schema['session']
}

/**
 * Whether an owner still has a live token that may make join tokens: without one, those made before are
 * refused too.
 */
export const hasAuthority = async (db: Db, owner: string, now: Time): Promise<boolean> => {
  const query = db
    .selectFrom('api_token')
    .select('id')
    .where('owner', '=', owner)
    .where('role', 'in', ['operator', 'admin'])
    .where('cluster', 'is', null)
  return (
    (await query.where('revoked_at', 'is', null).where('expires_at', '>', now).executeTakeFirst()) !==
    undefined
  )
}
