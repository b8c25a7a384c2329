import type { Snapshot, Time } from '@drover/protocol'
import type { CachedBackup } from '../../core/backups/choose-backups.ts'
import { isSnapshotFutureDated } from '../../core/backups/retention.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { backupKey } from '../../store/backups/backups.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

type WithBackups = Pick<FleetState, 'backups'>

/** Returns the coordinator's backups of a cluster's snapshots, including damaged ones. */
export const backupsOfCluster = ({ backups }: WithBackups, cluster: ClusterRow): readonly CachedBackup[] =>
  backups.where('cluster', cluster.name)

/** Returns the UID of the cluster that has a name or had it last, or a placeholder if none is known. */
export const backupOwnerOf = ({ backupOwners }: Pick<FleetState, 'backupOwners'>, cluster: string): string =>
  backupOwners.get(cluster) ?? `${cluster}.deleted`

/** Returns the backup with a snapshot's name that belongs to the cluster with this UID, current or earlier. */
export const backupOfClusterUid = (
  { backups, backupOwners, earlierBackups }: FleetState,
  uid: string,
  { cluster, name }: Snapshot,
): CachedBackup | undefined =>
  (backupOwners.get(cluster) ?? uid) === uid
    ? backups.get(backupKey(cluster, name))
    : earlierBackups.get(backupKey(uid, name))

/** Whether the coordinator has an intact backup of this snapshot, or of a later one with its name. */
export const hasLocalBackup = (state: FleetState, uid: string, snapshot: Snapshot): boolean => {
  const local = backupOfClusterUid(state, uid, snapshot)
  return local !== undefined && local.damage === undefined && local.snapshot.at >= snapshot.at
}

/** Returns a backup's current entry, or undefined if it was removed or replaced meanwhile. */
export const currentBackupEntry = (
  { backups }: WithBackups,
  { snapshot, since }: CachedBackup,
): CachedBackup | undefined => {
  const backup = backups.get(backupKey(snapshot.cluster, snapshot.name))
  return backup?.snapshot.sha256 === snapshot.sha256 && backup.since === since ? backup : undefined
}

/** Returns the intact backup of exactly this snapshot, which a restore falls back to, or null. */
export const intactBackupOf = (
  { backups }: WithBackups,
  { cluster, name, sha256 }: Snapshot,
): Snapshot | null => {
  const backup = backups.get(backupKey(cluster, name))
  return backup?.snapshot.sha256 === sha256 && backup.damage === undefined ? backup.snapshot : null
}

/** Whether a snapshot's date must be wrong, because it is in the future or after its backup arrived. */
export const hasWrongDate = ({ backups }: WithBackups, snapshot: Snapshot, now: Time): boolean => {
  const backup = backups.get(backupKey(snapshot.cluster, snapshot.name))
  const isBackedUp = backup !== undefined && backup.snapshot.sha256 === snapshot.sha256
  return isSnapshotFutureDated(snapshot, isBackedUp ? Math.min(backup.since, now) : now)
}

/** Whether a snapshot is from before its cluster's migration to etcd, and so can't be restored any more. */
export const isFromBeforeEtcd = (
  { hosts }: Pick<FleetState, 'hosts'>,
  { resolved }: Pick<ClusterRow, 'resolved'>,
  { datastore }: Pick<Snapshot, 'datastore'>,
): boolean => datastore === 'sqlite' && hosts.get(resolved.seed)?.facts?.value.facts.k3s?.datastore === 'etcd'

/** Returns when a cluster's newest restorable backup with a credible date was taken, or null if there is none. */
export const newestBackupAt = (
  state: Pick<FleetState, 'backups' | 'hosts'>,
  cluster: ClusterRow,
  now: Time,
): Time | null => {
  const times = backupsOfCluster(state, cluster)
    .filter(({ snapshot, damage }) => damage === undefined && !hasWrongDate(state, snapshot, now))
    .filter(({ snapshot }) => !isFromBeforeEtcd(state, cluster, snapshot))
    .map(({ snapshot }) => snapshot.at)
  return times.length === 0 ? null : Math.max(...times)
}
