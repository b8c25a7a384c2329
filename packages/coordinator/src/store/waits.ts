import type { Time } from '@drover/protocol'
import type { Db } from './db.ts'

/** Reads the start time of every wait, with its cluster and key. */
export const readWaits = async (db: Db): Promise<{ cluster: string; key: string; since: Time }[]> =>
  db.selectFrom('wait').selectAll().execute()

/** The start times of a cluster's waits, by wait key. */
export type ClusterWaits = { readonly cluster: string; readonly since: ReadonlyMap<string, Time> }

/** Replaces a cluster's stored waits. Call it inside a transaction. */
export const writeWaits = async (trx: Db, { cluster, since }: ClusterWaits): Promise<void> => {
  await trx.deleteFrom('wait').where('cluster', '=', cluster).execute()
  for (const [key, at] of since) await trx.insertInto('wait').values({ cluster, key, since: at }).execute()
}
