import {
  type ClusterResponse,
  type Finding,
  type HostId,
  isRestorableSnapshot,
  createMessage,
  parseScheduledJobId,
} from '@drover/protocol'
import type { ClusterRow } from '../../store/clusters.ts'
import { isJobOfCluster, type ScheduledJob, scheduledJobIdOf } from '../../store/scheduled-job.ts'
import { reportedSnapshotsOf } from '../../fleet/state/reported-snapshots.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'

/** The length of the timestamp in a scheduled job's ID, such as `20261121t1800z`. */
const ID_TIMESTAMP_LENGTH = 14

/**
 * Returns true if the host has taken a good snapshot since the job's scheduled time, whether scheduled or
 * manual.
 */
const hasLaterSnapshot = (
  state: FleetState,
  cluster: ClusterRow,
  { id, at }: { readonly id: HostId; readonly at: number },
): boolean =>
  reportedSnapshotsOf(state, cluster).some(
    ({ host, snapshot }) => host === id && isRestorableSnapshot(snapshot, cluster.name) && snapshot.at >= at,
  )

/** Returns the last attempt of a schedule's newest job if it failed, and null otherwise. */
const latestJobIfFailed = (
  state: FleetState,
  cluster: ClusterRow,
  { id, schedule }: { readonly id: HostId; readonly schedule: string },
): (ScheduledJob & { readonly at: number }) | null => {
  const prefix = `${id}/sched-${schedule}-`
  // Check the length too, so that schedule `a` doesn't match the jobs of schedule `a-b`.
  const slashIndex = prefix.length + ID_TIMESTAMP_LENGTH
  const row = state.scheduledJobs
    .get(id)
    ?.find((one) => one.id.startsWith(prefix) && one.id.lastIndexOf('/') === slashIndex)
  if (row === undefined || row.state === 'done' || !isJobOfCluster(cluster, row)) return null
  const job = parseScheduledJobId(scheduledJobIdOf(row))
  return job === null ? null : { ...row, at: job.at }
}

/** Reports each schedule whose newest job produced no snapshot. The finding stays until a snapshot is taken. */
export const findFailedScheduledJobs = (
  state: FleetState,
  cluster: ClusterRow,
  schedules: ClusterResponse['schedules'],
): Finding[] => {
  const ids = new Map(Object.keys(cluster.resolved.roles).map((id) => [hostNameOf(state, id), id as HostId]))
  return schedules.flatMap(({ host, name }) => {
    const id = ids.get(host)
    if (id === undefined) return []
    const last = latestJobIfFailed(state, cluster, { id, schedule: name })
    if (last === null || hasLaterSnapshot(state, cluster, { id, at: last.at })) return []
    const planned = new Date(last.at).toISOString().replace(':00.000Z', 'Z')
    const args = {
      cluster: cluster.name,
      host,
      planned,
      tries: last.attempt,
      message: last.message ?? '',
    }
    return [{ level: 'note', said: createMessage('finding.no-snapshot', args), on: [] }]
  })
}
