import type { Time } from '@drover/protocol'
import type { Db } from './db.ts'
import { insertionOrder } from './insertion-order.ts'

/** Reads what each cluster's run is waiting for (`key`) and since when. */
export const readWaits = async (db: Db): Promise<{ cluster: string; key: string; since: Time }[]> =>
  db.selectFrom('wait').selectAll().orderBy(insertionOrder('wait')).execute()

/** Since when a cluster's run has been waiting for each condition, by the condition's key. */
export type ClusterWaits = { readonly cluster: string; readonly since: ReadonlyMap<string, Time> }

/** Replaces the stored list of conditions that a cluster's run is waiting for. Call it inside a transaction. */
export const writeWaits = async (trx: Db, { cluster, since }: ClusterWaits): Promise<void> => {
  await trx.deleteFrom('wait').where('cluster', '=', cluster).execute()
  for (const [key, at] of since) await trx.insertInto('wait').values({ cluster, key, since: at }).execute()
}
