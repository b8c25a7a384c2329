import type { Time } from '@drover/protocol'
import { defaultBackupsOf } from '../../core/volumes/default-backups.ts'
import { RECREATED_MS } from '../../core/volumes/namespace-snapshots.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { type VolumeBackup, volumesOf } from './volume-state.ts'
import { earlierBackupOf, type VolumeStatus, volumeStatusesOf } from './volume-status.ts'

/** Returns the last backup of the earlier claim, if a claim was created again lately. */
export const backupBeforeRecreation = (status: VolumeStatus, now: Time): VolumeBackup | undefined => {
  const earlier = status.claim && earlierBackupOf(status)
  return earlier !== undefined && now - earlier.at <= RECREATED_MS ? earlier : undefined
}

/** Returns the backup that `volume restore` takes for each claim. A lost volume is wanted back as it was. */
export const chooseDefaultBackups = (
  { state, now }: { readonly state: FleetState; readonly now: () => Time },
  cluster: ClusterRow,
): ReadonlyMap<string, VolumeBackup | undefined> => {
  const histories = volumeStatusesOf(state, cluster, now()).map((status) => {
    const earlier = status.loss === null ? backupBeforeRecreation(status, now()) : undefined
    return [status.name, status.history.slice(earlier && status.history.indexOf(earlier))] as const
  })
  return defaultBackupsOf(new Map(histories), volumesOf(state, cluster).incomplete)
}
