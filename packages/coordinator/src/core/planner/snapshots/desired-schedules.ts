import { type ClusterSpec, datastoreOf, type Schedule } from '@drover/protocol'

/** The maximum random delay of a snapshot, so that a site's clusters don't all write in the same minute. */
const JITTER_S = 300

/**
 * Staggers the snapshots of etcd servers by their index: in six slots ten minutes apart, or twenty seconds
 * apart for schedules more frequent than hourly.
 */
const offsetS = (isHourly: boolean, serverIndex: number): number =>
  isHourly ? (serverIndex % 6) * 600 : (serverIndex % 3) * 20

/**
 * Returns the snapshot schedules for the server with this zero-based index. Empty if the spec disables
 * snapshots.
 */
export const desiredSnapshotSchedules = (
  spec: Pick<ClusterSpec, 'snapshots' | 'datastore' | 'servers'>,
  serverIndex: number,
): Schedule[] => {
  const { snapshots } = spec
  if (snapshots === false) return []
  const { schedule: cron, timeZone, keep } = snapshots
  // A schedule that fires several times an hour must not be delayed past its next run.
  const isHourly = /^\d+ /.test(cron)
  const datastore = datastoreOf(spec)
  const offset = datastore === 'etcd' ? offsetS(isHourly, serverIndex) : 0
  return [
    {
      name: 'snapshot',
      cron,
      timeZone,
      ...(offset === 0 ? {} : { offsetS: offset }),
      jitterS: isHourly ? JITTER_S : 0,
      kind: 'snapshot.take',
      params: { datastore },
      keep,
    },
  ]
}
