import type { ClusterSpec } from '@drover/protocol'
import type { RetentionPolicy } from '@drover/protocol/backups'
import { SnapshotsSchema } from '@drover/protocol/spec'

const DEFAULTS = SnapshotsSchema.parse({})
type Settings = typeof DEFAULTS

/** Without scheduled snapshots, the defaults still apply to automatic snapshots and to volumes. */
export const snapshotSettingsOf = ({ snapshots }: Pick<ClusterSpec, 'snapshots'>): Settings =>
  snapshots === false ? DEFAULTS : snapshots

/** Returns the counts for the backups of a cluster's snapshots on the coordinator. */
export const snapshotCountsOf = (spec: Pick<ClusterSpec, 'snapshots'>): RetentionPolicy => {
  const { keep, keepHourly, keepDaily, keepWeekly, keepMonthly } = snapshotSettingsOf(spec)
  return { last: keep, hourly: keepHourly, daily: keepDaily, weekly: keepWeekly, monthly: keepMonthly }
}
