import { type VolumeStatus, volumeStatusesOf } from '../../backups/volumes/volume-status.ts'
import { liveDatabaseOf } from '../../core/volumes/databases.ts'
import { type Gauges, type Measure, perCluster, type Sample, withLabels } from './measure.ts'

/** A cluster without volume backups has samples only if somebody has listed its volumes. */
const perClaim = (measure: (volume: VolumeStatus) => readonly Sample[]): Measure =>
  perCluster(({ row }, { context: { state }, now }) =>
    volumeStatusesOf(state, row, now).flatMap((volume) => {
      const [namespace = '', claim = ''] = volume.name.split('/')
      return withLabels({ namespace, claim }, measure(volume))
    }),
  )

export const VOLUME_GAUGES: Gauges = {
  drover_volume_state: [
    "1 for a claim's state: saved, pending, failed, shrunk, unreliable, lost, deleted, excluded, not-covered.",
    perClaim(({ state }) => [[{ state }, 1]]),
  ],
  drover_volume_backup_timestamp_seconds: [
    "When a claim's newest backup was taken. Absent without one.",
    perClaim(({ backups }) => backups.slice(0, 1).map(({ at }) => [{}, at / 1000])),
  ],
  drover_volume_backup_live_database: [
    "1 if a claim's newest backup has the files of a running database, which may not restore. Absent without one.",
    perClaim(({ backups }) => backups.slice(0, 1).map((one) => [{}, Number(liveDatabaseOf(one) !== null)])),
  ],
  drover_volume_backup_bytes: [
    "The size of the data in a claim's newest backup. Absent without one.",
    perClaim(({ backups }) => backups.slice(0, 1).map(({ bytes }) => [{}, bytes])),
  ],
}
