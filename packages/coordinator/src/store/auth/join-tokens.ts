import { type ApiRole, DroverError, MAX_JOIN_TOKEN_MINUTES, type Time } from '@drover/protocol'
import type { Db } from '../db.ts'
import { insertionOrder } from '../insertion-order.ts'
import { JSON_DOCUMENTS, JSON_VERSION, parseStoredJson, type StoredJsonRowRef } from '../json/index.ts'
import type { Schema } from '../schema.ts'
import { readSetting, writeSetting } from '../settings.ts'

/** A stored join token. It holds the public key derived from the token's secret, never the secret itself. */
export type JoinTokenRow = {
  readonly id: string
  readonly publicKey: Uint8Array
  readonly usesLeft: number
  readonly role: Schema['join_token']['role']
  readonly cluster: string | null
  readonly cidrs: readonly string[]
  readonly labels: Readonly<Record<string, string>>
  readonly approve: 'auto' | 'manual'
  readonly replaces: string | null
  readonly createdBy: string
  /** The API role of whoever created the token. Defaults to operator. */
  readonly creatorRole?: ApiRole
  /** The API token that created it. Releases before 0.38.0 didn't record that. */
  readonly createdWith?: string
  readonly createdAt: Time
  readonly expiresAt: Time
  readonly revokedAt: Time | null
}

export const insertJoinToken = async (db: Db, row: JoinTokenRow): Promise<void> => {
  await db
    .insertInto('join_token')
    .values({
      id: row.id,
      public_key: Buffer.from(row.publicKey),
      uses_left: row.usesLeft,
      role: row.role,
      cluster: row.cluster,
      cidrs: JSON.stringify(row.cidrs),
      labels: JSON.stringify(row.labels),
      json_version: JSON_VERSION,
      approve: row.approve,
      replaces: row.replaces,
      created_by: row.createdBy,
      created_with: row.createdWith ?? null,
      creator_role: row.creatorRole ?? 'operator',
      created_at: row.createdAt,
      expires_at: row.expiresAt,
      revoked_at: row.revokedAt,
    })
    .execute()
}

export const readJoinToken = async (db: Db, id: string): Promise<JoinTokenRow | null> => {
  const row = await db.selectFrom('join_token').selectAll().where('id', '=', id).executeTakeFirst()
  return row === undefined ? null : fromRow(row)
}

/** All join tokens, newest first. */
export const readJoinTokens = async (db: Db): Promise<JoinTokenRow[]> =>
  (
    await db
      .selectFrom('join_token')
      .selectAll()
      .orderBy('created_at', 'desc')
      .orderBy(insertionOrder('join_token'))
      .execute()
  ).map(fromRow)

/** True for a token that lasts more than a day. Its join command is probably stored somewhere. */
export const isLongLived = ({ createdAt, expiresAt }: JoinTokenRow): boolean =>
  expiresAt - createdAt > MAX_JOIN_TOKEN_MINUTES.open * 60_000

/** The join tokens that have uses left and are neither expired nor revoked. */
export const readOpenJoinTokens = async (db: Db, now: Time): Promise<JoinTokenRow[]> =>
  (
    await db
      .selectFrom('join_token')
      .selectAll()
      .where('uses_left', '>', 0)
      .where('expires_at', '>', now)
      .where('revoked_at', 'is', null)
      .orderBy('expires_at')
      .orderBy(insertionOrder('join_token'))
      .execute()
  ).map(fromRow)

/** Records the TLS pin in a token's join command. */
export const writeJoinTokenPin = (db: Db, id: string, pin: string): Promise<void> =>
  writeSetting(db, { key: `join-token-pin/${id}`, value: pin })

export const readJoinTokenPin = (db: Db, id: string): Promise<string | null> =>
  readSetting(db, `join-token-pin/${id}`)

/** One use of a join token by a host, at `now` in milliseconds. */
export type JoinTokenUse = { readonly id: string; readonly host: string; readonly now: Time }

/**
 * Atomically spends one use of a join token. Throws `enrol.token` if it is used up, expired or revoked. Call
 * it in the transaction that inserts the host.
 */
export const spendJoinToken = async (db: Db, { id, host, now }: JoinTokenUse): Promise<void> => {
  const result = await db
    .updateTable('join_token')
    .set((set) => ({ uses_left: set('uses_left', '-', 1) }))
    .where('id', '=', id)
    .where('uses_left', '>', 0)
    .where('expires_at', '>', now)
    .where('revoked_at', 'is', null)
    .executeTakeFirst()
  if (result.numUpdatedRows !== 1n)
    throw new DroverError('enrol.token', 'the join token is used up or no longer valid')
  await db.insertInto('token_spend').values({ token_id: id, host_id: host, at: now }).execute()
}

/** Revokes a join token. Returns false if it doesn't exist or is already revoked. */
export const revokeJoinToken = async (db: Db, id: string, now: Time): Promise<boolean> => {
  const result = await db
    .updateTable('join_token')
    .set({ revoked_at: now })
    .where('id', '=', id)
    .where('revoked_at', 'is', null)
    .executeTakeFirst()
  return result.numUpdatedRows === 1n
}

const refOf = ({ id, json_version }: Schema['join_token']): StoredJsonRowRef => ({
  table: 'join_token',
  id,
  version: json_version,
})

const fromRow = (row: Schema['join_token']): JoinTokenRow => ({
  id: row.id,
  publicKey: new Uint8Array(row.public_key),
  usesLeft: row.uses_left,
  role: row.role,
  cluster: row.cluster,
  cidrs: parseStoredJson(JSON_DOCUMENTS.cidrs, row.cidrs, refOf(row)),
  labels: parseStoredJson(JSON_DOCUMENTS.labels, row.labels, refOf(row)),
  approve: row.approve,
  replaces: row.replaces,
  createdBy: row.created_by,
  creatorRole: row.creator_role,
  ...(row.created_with !== null && { createdWith: row.created_with }),
  createdAt: row.created_at,
  expiresAt: row.expires_at,
  revokedAt: row.revoked_at,
})
