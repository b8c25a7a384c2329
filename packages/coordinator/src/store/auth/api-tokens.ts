import type { ApiRole, Time } from '@drover/protocol'
import type { Db } from '../db.ts'
import { insertionOrder } from '../insertion-order.ts'
import type { Schema } from '../schema.ts'

/**
 * A stored API token: the SHA-256 of its secret, its role and its owner. `cluster` restricts it to one
 * cluster, `created_by` is null if root created it on the coordinator, `created_with` is the token that
 * created it, `rotated_from` is the token that it was rotated from, and `ssh` its right to reach sshd through
 * the relay.
 */
export type ApiTokenRow = Schema['api_token']

type Optional = 'cluster' | 'created_by' | 'created_with' | 'rotated_from' | 'ssh'

/** An API token to insert. It is valid for all clusters unless `cluster` is set. */
export type NewApiToken = Omit<ApiTokenRow, Optional> & Partial<Pick<ApiTokenRow, Optional>>

/** True for a token that is neither revoked nor expired. */
export const isValidToken = (row: ApiTokenRow, now: Time): boolean =>
  row.revoked_at === null && row.expires_at > now

export const insertApiToken = async (db: Db, row: NewApiToken): Promise<void> => {
  await db
    .insertInto('api_token')
    .values({ ssh: 0, ...row })
    .execute()
}

/** Inserts an API token, or updates its revocation time. */
export const writeApiToken = async (db: Db, row: ApiTokenRow): Promise<void> => {
  await db
    .insertInto('api_token')
    .values(row)
    .onConflict((on) => on.column('id').doUpdateSet({ revoked_at: row.revoked_at }))
    .execute()
}

/**
 * Reads an API token by id, or null. It is read on every request, so that a revocation takes effect
 * immediately.
 */
export const readApiToken = async (db: Db, id: string): Promise<ApiTokenRow | null> =>
  (await db.selectFrom('api_token').selectAll().where('id', '=', id).executeTakeFirst()) ?? null

/** All API tokens, newest first. */
export const readApiTokens = (db: Db): Promise<ApiTokenRow[]> =>
  db
    .selectFrom('api_token')
    .selectAll()
    .orderBy('created_at', 'desc')
    .orderBy(insertionOrder('api_token'))
    .execute()

/**
 * The authenticated caller: the token's owner, its role, and the cluster that it is restricted to (null for
 * all).
 */
export type Principal = {
  readonly name: string
  readonly role: ApiRole
  readonly cluster: string | null
  /** Null for callers that need no token. */
  readonly token: ApiTokenRow | null
  /** Set if the caller is the web page, which acts with the token of the user who opened it. */
  readonly session?: Schema['session']
}

/** When each owner's last API token that may create join tokens expires. Revoked tokens don't count. */
export type JoinRightExpiries = ReadonlyMap<string, Time>

/** From its owner's expiry on, a join token is refused too. */
export const readJoinRightExpiries = async (db: Db): Promise<JoinRightExpiries> => {
  const rows = await db
    .selectFrom('api_token')
    .select(({ fn }) => ['owner', fn.max('expires_at').as('last')])
    .where('role', 'in', ['operator', 'admin'])
    .where('cluster', 'is', null)
    .where('revoked_at', 'is', null)
    .groupBy('owner')
    .execute()
  return new Map(rows.map(({ owner, last }) => [owner, last]))
}
