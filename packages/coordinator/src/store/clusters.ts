import type { ClusterSpec, ResolvedConfig, Time } from '@drover/protocol'
import { recordClusterCreation, recordClusterDeletion } from './cluster-identities.ts'
import type { Db } from './db.ts'
import { insertionOrder } from './insertion-order.ts'
import { JSON_DOCUMENTS, JSON_VERSION, parseStoredJson } from './json/index.ts'
import { secretId, LEGACY_BACKUP_KEY_NAME } from './secrets.ts'

/** A stored cluster, with its approved spec and resolved config. */
export type ClusterRow = {
  readonly name: string
  /** Distinguishes the cluster from others with the same name. It is never sent to hosts or clients. */
  readonly uid: string
  /** The spec revision that users see. */
  readonly revision: number
  /** Incremented by every approval, including those that leave the spec unchanged. */
  readonly generation: number
  readonly spec: ClusterSpec
  readonly resolved: ResolvedConfig
  readonly createdAt: Time
  /** The last run that applied the spec. The spec is fully applied only if that run is done. */
  readonly specRun?: string
}

/** Returns the cluster version that a plan records as its base. Approval compares it with the current one. */
export const planBaseVersionOf = (cluster: Pick<ClusterRow, 'uid' | 'generation'> | undefined): string =>
  cluster === undefined ? 'none' : `${cluster.uid}/${String(cluster.generation)}`

export const readClusters = async (db: Db): Promise<ClusterRow[]> =>
  (await db.selectFrom('cluster').selectAll().orderBy(insertionOrder('cluster')).execute()).map((row) => {
    const ref = { table: 'cluster', id: row.name, version: row.json_version }
    return {
      name: row.name,
      uid: row.uid,
      revision: row.revision,
      generation: row.generation,
      spec: parseStoredJson(JSON_DOCUMENTS.spec, row.spec, ref),
      resolved: parseStoredJson(JSON_DOCUMENTS.choices, row.settled, ref),
      createdAt: row.created_at,
      ...(row.spec_run === null ? {} : { specRun: row.spec_run }),
    }
  })

/** Inserts or replaces a cluster. */
export const writeCluster = async (db: Db, row: ClusterRow): Promise<void> => {
  const columns = {
    name: row.name,
    uid: row.uid,
    revision: row.revision,
    generation: row.generation,
    spec: JSON.stringify(row.spec),
    settled: JSON.stringify(row.resolved),
    created_at: row.createdAt,
    spec_run: row.specRun ?? null,
    json_version: JSON_VERSION,
  }
  await recordClusterCreation(db, row)
  await db
    .insertInto('cluster')
    .values(columns)
    .onConflict((on) => on.column('name').doUpdateSet(columns))
    .execute()
}

/**
 * Removes a deleted cluster. Its plans, runs and orders are kept as history. Its backup key is kept too,
 * because its backups outlive the cluster.
 */
export const deleteCluster = async (db: Db, name: string): Promise<void> => {
  await recordClusterDeletion(db, name)
  await db.deleteFrom('cluster').where('name', '=', name).execute()
  await db
    .deleteFrom('secret')
    .where('id', 'like', `cluster/${name}/%`)
    .where('id', '!=', secretId(name, LEGACY_BACKUP_KEY_NAME))
    .execute()
  await db.deleteFrom('setting').where('key', '=', `target/${name}`).execute()
  await db.deleteFrom('wait').where('cluster', '=', name).execute()
}
