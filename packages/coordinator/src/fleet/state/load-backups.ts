import { readClusterIdentities } from '../../store/cluster-identities.ts'
import { type BackupFile, backupKey, readBackupOrigins } from '../../store/backups.ts'
import type { Db } from '../../store/db.ts'
import type { MutableFleetState } from './fleet-state.ts'

/** The part of the backup store that lists its files. */
export type BackupLister = { readonly list: () => Promise<readonly BackupFile[]> }

/**
 * Loads the stored backups into the state. When several clusters have had the same name, only the latest
 * one's go into `backups`, and the rest into `earlierBackups`. If a restored database doesn't know the name,
 * the cluster with the newest backup counts as the latest.
 */
export const loadBackups = async (db: Db, state: MutableFleetState, store: BackupLister): Promise<void> => {
  const files = await store.list()
  for (const { snapshot, uid } of files.toSorted((a, b) => a.since - b.since))
    if (uid !== undefined) state.backupOwners.set(snapshot.cluster, uid)
  for (const { name, uid } of await readClusterIdentities(db)) state.backupOwners.set(name, uid)
  for (const { uid, ...backup } of await readBackupOrigins(db, files)) {
    const { cluster, name } = backup.snapshot
    if (uid === undefined || uid === state.backupOwners.get(cluster))
      state.backups.set(backupKey(cluster, name), backup)
    else state.earlierBackups.set(backupKey(uid, name), { ...backup, uid })
  }
}
