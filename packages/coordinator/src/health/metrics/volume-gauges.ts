import { type VolumeStatus, volumeStatusesOf } from '../../fleet/state/volume-status.ts'
import type { BackupSource, Sample } from './backup-gauges.ts'

/** A cluster without volume backups has samples only if somebody has listed its volumes. */
const perClaim =
  (measure: (volume: VolumeStatus) => readonly Sample[]) =>
  ({ context: { state }, now }: BackupSource): readonly Sample[] =>
    [...state.clusters.values()].flatMap((cluster) =>
      volumeStatusesOf(state, cluster, now).flatMap((volume) => {
        const [namespace = '', claim = ''] = volume.name.split('/')
        return measure(volume).map(([labels, value]): Sample => [
          { cluster: cluster.name, namespace, claim, ...labels },
          value,
        ])
      }),
    )

export const VOLUME_GAUGES = {
  drover_volume_state: [
    "1 for a claim's state: saved, pending, failed, lost, deleted, excluded, not-covered.",
    perClaim(({ state }) => [[{ state }, 1]]),
  ],
  drover_volume_backup_timestamp_seconds: [
    "When a claim's newest backup was taken. Absent without one.",
    perClaim(({ backups }) => backups.slice(0, 1).map(({ at }) => [{}, at / 1000])),
  ],
  drover_volume_backup_bytes: [
    "The size of the data in a claim's newest backup. Absent without one.",
    perClaim(({ backups }) => backups.slice(0, 1).map(({ bytes }) => [{}, bytes])),
  ],
} as const
