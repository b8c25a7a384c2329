import type { ClusterSpec } from '@drover/protocol'
import type { RetentionPolicy } from '@drover/protocol/backups'

/** How many automatic backups are kept when the spec has no snapshot schedule. */
export const DEFAULT_BACKUPS_KEPT = 8

/** Returns the counts for the backups of a cluster's snapshots on the coordinator. */
export const snapshotCountsOf = ({ snapshots }: Pick<ClusterSpec, 'snapshots'>): RetentionPolicy =>
  snapshots === false
    ? { last: DEFAULT_BACKUPS_KEPT }
    : {
        last: snapshots.keep,
        hourly: snapshots.keepHourly,
        daily: snapshots.keepDaily,
        weekly: snapshots.keepWeekly,
        monthly: snapshots.keepMonthly,
      }
