import type { Time } from '@drover/protocol'
import { type RawBuilder, sql } from 'kysely'
import type { Db } from './db.ts'

/** A cluster that exists or has existed. Several clusters may have used the same name, one after another. */
export type ClusterIdentity = {
  readonly uid: string
  readonly name: string
  /** Null while the cluster exists. */
  readonly deletedAt: Time | null
}

/** All clusters that exist or have existed, oldest first. */
export const readClusterIdentities = (db: Db): Promise<ClusterIdentity[]> =>
  db
    .selectFrom('cluster_identity')
    .select(['uid', 'name', 'deleted_at as deletedAt'])
    .orderBy('seq')
    .execute()

const ofLatest = <T>(column: string, name: unknown): RawBuilder<T> =>
  sql<T>`(SELECT ${sql.ref(column)} FROM cluster_identity WHERE name = ${name} ORDER BY seq DESC LIMIT 1)`

/** SQL for the UID of the cluster that has this name, or had it last. */
export const latestClusterUid = (name: string): RawBuilder<string> => ofLatest('uid', name)

/**
 * SQL for the sequence number of the first event or audit entry of the cluster that has this name, or had it
 * last.
 */
export const firstLogSeqOf = (name: string, column: 'first_event' | 'first_audit'): RawBuilder<number> =>
  sql<number>`coalesce(${ofLatest(column, name)}, 0)`

/** The tables whose rows belong to one cluster by its UID. */
export type ClusterOwnedTable = 'forecast' | 'run' | 'orders' | 'request' | 'api_token' | 'join_token'

/** A SQL condition that excludes the rows of deleted clusters whose names have since been reused. */
export const belongsToLatestCluster = (table: ClusterOwnedTable): RawBuilder<boolean> =>
  sql<boolean>`coalesce(${sql.ref(`${table}.cluster_uid`)} = ${ofLatest('uid', sql.ref(`${table}.cluster`))}, TRUE)`

/**
 * Reads the name of a row's cluster. Returns null if the row doesn't exist or belongs to an earlier cluster
 * with that name.
 */
export const readOwningCluster = async (
  db: Db,
  table: ClusterOwnedTable,
  id: string,
): Promise<{ readonly cluster: string | null } | null> =>
  (await db
    .selectFrom(table)
    .select('cluster')
    .where('id', '=', id)
    .where(belongsToLatestCluster(table))
    .executeTakeFirst()) ?? null

const nextSeq = (table: 'event' | 'audit'): RawBuilder<number> =>
  sql<number>`(SELECT coalesce(max(seq), 0) + 1 FROM ${sql.table(table)})`

/**
 * Records a cluster the first time that it is stored. Plans and tokens that were created in advance for the
 * cluster's name get the new UID. The API tokens of earlier clusters with that name are revoked.
 */
export const recordClusterCreation = async (
  db: Db,
  { uid, name, createdAt }: { readonly uid: string; readonly name: string; readonly createdAt: Time },
): Promise<void> => {
  const known = await db.selectFrom('cluster_identity').select('uid').where('name', '=', name).execute()
  if (known.some((one) => one.uid === uid)) return
  const logs = known.length === 0 ? {} : { first_event: nextSeq('event'), first_audit: nextSeq('audit') }
  await db
    .insertInto('cluster_identity')
    .values({ uid, name, ...logs })
    .execute()
  for (const table of ['forecast', 'api_token', 'join_token'] as const)
    await db
      .updateTable(table)
      .set({ cluster_uid: uid })
      .where('cluster', '=', name)
      .where('cluster_uid', 'is', null)
      .execute()
  await db
    .updateTable('api_token')
    .set({ revoked_at: createdAt })
    .where('cluster', '=', name)
    .where('cluster_uid', '!=', uid)
    .where('revoked_at', 'is', null)
    .execute()
}

/** Records that the cluster of this name was deleted by its last run, and revokes its join tokens. */
export const recordClusterDeletion = async (db: Db, name: string): Promise<void> => {
  const uid = latestClusterUid(name)
  const at = sql<number>`(SELECT coalesce(max(ended_at), 0) FROM run WHERE cluster = ${name})`
  await db.updateTable('cluster_identity').set({ deleted_at: at }).where('uid', '=', uid).execute()
  await db
    .updateTable('join_token')
    .set({ revoked_at: at })
    .where('cluster_uid', '=', uid)
    .where('revoked_at', 'is', null)
    .execute()
}
