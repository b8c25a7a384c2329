import type { ClusterSpec, Settled, Time } from '@drover/protocol'
import { beginIdentity, endIdentity } from './cluster-identities.ts'
import type { Db } from './db.ts'
import { DOCUMENTS, JSON_VERSION, readJson } from './json/index.ts'
import { secretId, SNAPSHOT_KEY } from './secrets.ts'

/** What is stored of a cluster: the approved spec and the settled choices. */
export type ClusterRow = {
  readonly name: string
  /** Tells it from other clusters that had or will have its name. It is never sent to hosts or clients. */
  readonly uid: string
  /** Of the spec, as people see it. */
  readonly revision: number
  /** Rises with every approval, also of a plan that leaves the spec as it is. */
  readonly generation: number
  readonly spec: ClusterSpec
  readonly settled: Settled
  readonly createdAt: Time
}

/** What a plan records of the cluster that it is made from. Approval compares it with the current one. */
export const baseOf = (cluster: Pick<ClusterRow, 'uid' | 'generation'> | undefined): string =>
  cluster === undefined ? 'none' : `${cluster.uid}/${String(cluster.generation)}`

/** All clusters. */
export const readClusters = async (db: Db): Promise<ClusterRow[]> =>
  (await db.selectFrom('cluster').selectAll().execute()).map((row) => {
    const ref = { table: 'cluster', id: row.name, version: row.json_version }
    return {
      name: row.name,
      uid: row.uid,
      revision: row.revision,
      generation: row.generation,
      spec: readJson(DOCUMENTS.spec, row.spec, ref),
      settled: readJson(DOCUMENTS.choices, row.settled, ref),
      createdAt: row.created_at,
    }
  })

/** Stores a cluster whole. */
export const writeCluster = async (db: Db, row: ClusterRow): Promise<void> => {
  const columns = {
    name: row.name,
    uid: row.uid,
    revision: row.revision,
    generation: row.generation,
    spec: JSON.stringify(row.spec),
    settled: JSON.stringify(row.settled),
    created_at: row.createdAt,
    json_version: JSON_VERSION,
  }
  await beginIdentity(db, row)
  await db
    .insertInto('cluster')
    .values(columns)
    .onConflict((on) => on.column('name').doUpdateSet(columns))
    .execute()
}

/**
 * Removes a deleted cluster; its forecasts, runs and orders stay as history, and the key of copies, which
 * stay too.
 */
export const deleteCluster = async (db: Db, name: string): Promise<void> => {
  await endIdentity(db, name)
  await db.deleteFrom('cluster').where('name', '=', name).execute()
  await db
    .deleteFrom('secret')
    .where('id', 'like', `cluster/${name}/%`)
    .where('id', '!=', secretId(name, SNAPSHOT_KEY))
    .execute()
  await db.deleteFrom('wait').where('cluster', '=', name).execute()
}
