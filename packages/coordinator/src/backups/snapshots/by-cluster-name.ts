import type { FleetState } from '../../fleet/state/fleet-state.ts'
import type { BackupRef, BackupStore } from '../../fleet/backup-store.ts'

/**
 * Wraps a backup store to fill in missing cluster UIDs. The default is the UID of the most recent cluster
 * with the snapshot's cluster name.
 */
export const withDefaultClusterUid = (
  store: BackupStore,
  { backupOwners }: Pick<FleetState, 'backupOwners'>,
): BackupStore => {
  const withUid = (backup: BackupRef): BackupRef => ({
    ...backup,
    uid: backup.uid ?? backupOwners.get(backup.cluster),
  })
  return {
    ...store,
    uploadedBytes: (backup) => store.uploadedBytes(withUid(backup)),
    append: (backup, from, body) => store.append(withUid(backup), from, body),
    readUpload: (backup) => store.readUpload(withUid(backup)),
    removeUpload: (backup) => store.removeUpload(withUid(backup)),
    locationOf: (cluster, uid) => store.locationOf(cluster, uid ?? backupOwners.get(cluster)),
  }
}
