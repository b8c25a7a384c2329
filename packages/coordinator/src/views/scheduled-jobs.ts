import {
  type ClusterResponse,
  ClusterNameSchema,
  type Finding,
  type ScheduledJobResponse,
  type HostId,
  isRestorableSnapshot,
  parseScheduledJobId,
  createMessage,
  formatCompactTime,
} from '@drover/protocol'
import type { ClusterRow } from '../store/clusters.ts'
import type { Firing } from '../store/scheduled-job.ts'
import { reportedSnapshotsOf } from '../state/reported-snapshots.ts'
import type { FleetState } from '../state/fleet-state.ts'
import { schedulesView } from './schedules.ts'
import { hostNameOf } from '../state/host-name.ts'

/** The length of the scheduled time in a job ID, such as `20261121t1800z`. */
const ID_TIMESTAMP_LENGTH = 14
/** At most this many past jobs are listed per host. */
const MAX_JOBS_PER_HOST = 20

/** Lists the scheduled jobs of all clusters, latest first: each host's next job, then its recent ones. */
export const scheduledJobsView = (state: FleetState, now: number): ScheduledJobResponse[] =>
  [...state.clusters.values()]
    .flatMap((cluster) => [...upcomingJobs(state, cluster, now), ...finishedJobs(state, cluster)])
    .toSorted((a, b) => b.planned - a.planned)

const upcomingJobs = (state: FleetState, cluster: ClusterRow, now: number): readonly ScheduledJobResponse[] =>
  schedulesView(state, cluster, now).flatMap(({ host, name, nextAt }) =>
    nextAt === null
      ? []
      : [
          {
            ...identify(cluster, { host, schedule: name, planned: nextAt }),
            state: 'due' as const,
            attempts: 0,
            endedAt: null,
            message: null,
          },
        ],
  )

type JobKey = Pick<ScheduledJobResponse, 'host' | 'schedule' | 'planned'>

const identify = (
  cluster: ClusterRow,
  named: JobKey,
): JobKey & Pick<ScheduledJobResponse, 'cluster' | 'snapshot'> => ({
  ...named,
  cluster: ClusterNameSchema.parse(cluster.name),
  snapshot: `${named.schedule}-${formatCompactTime(named.planned)}`,
})

const finishedJobs = (state: FleetState, cluster: ClusterRow): readonly ScheduledJobResponse[] =>
  Object.keys(cluster.settled.roles).flatMap((id) => finishedJobsOn(state, cluster, id as HostId))

/** Excludes the jobs of a deleted cluster with the same name. */
const belongsToCluster = (cluster: ClusterRow, row: Firing): boolean =>
  row.cluster === cluster.name && row.createdAt >= cluster.createdAt

/**
 * Returns the last attempt of each scheduled job, newest first. The last attempt determines the job's
 * outcome.
 */
const lastAttemptsOn = (state: FleetState, cluster: ClusterRow, id: HostId): readonly Firing[] => {
  const last = new Map<string, Firing>()
  for (const row of state.scheduledJobs.get(id) ?? []) {
    if (last.size === MAX_JOBS_PER_HOST) break
    if (belongsToCluster(cluster, row) && !last.has(keyOf(row))) last.set(keyOf(row), row)
  }
  return [...last.values()]
}

const finishedJobsOn = (
  state: FleetState,
  cluster: ClusterRow,
  id: HostId,
): readonly ScheduledJobResponse[] =>
  lastAttemptsOn(state, cluster, id).flatMap((row) => finishedJobView(state, cluster, { id, row }) ?? [])

type FinishedJob = { readonly id: HostId; readonly row: Firing }

const finishedJobView = (
  state: FleetState,
  cluster: ClusterRow,
  { id, row }: FinishedJob,
): ScheduledJobResponse | null => {
  const job = parseScheduledJobId(keyOf(row))
  return job === null
    ? null
    : {
        ...identify(cluster, { host: hostNameOf(state, id), schedule: job.schedule, planned: job.at }),
        state: row.state,
        attempts: row.attempt,
        endedAt: row.endedAt,
        message: row.message,
      }
}

const keyOf = ({ id }: Firing): string => id.split('/')[1] ?? ''

/**
 * Returns true if the host has taken a good snapshot since the job's scheduled time, whether scheduled or
 * manual.
 */
const hasLaterSnapshot = (
  state: FleetState,
  cluster: ClusterRow,
  { host, planned }: ScheduledJobResponse,
): boolean =>
  reportedSnapshotsOf(state, cluster).some(
    ({ host: id, snapshot }) =>
      state.hosts.get(id)?.name === host &&
      isRestorableSnapshot(snapshot, cluster.name) &&
      snapshot.at >= planned,
  )

/** Returns the last attempt of a schedule's newest job if it failed, and null otherwise. */
const latestJobIfFailed = (
  state: FleetState,
  cluster: ClusterRow,
  { id, schedule }: { readonly id: HostId; readonly schedule: string },
): ScheduledJobResponse | null => {
  const prefix = `${id}/sched-${schedule}-`
  // Check the length too, so that schedule `a` doesn't match the jobs of schedule `a-b`.
  const slashIndex = prefix.length + ID_TIMESTAMP_LENGTH
  const row = state.scheduledJobs
    .get(id)
    ?.find((one) => one.id.startsWith(prefix) && one.id.lastIndexOf('/') === slashIndex)
  return row === undefined || row.state === 'done' || !belongsToCluster(cluster, row)
    ? null
    : finishedJobView(state, cluster, { id, row })
}

/** Reports each schedule whose newest job produced no snapshot. The finding stays until a snapshot is taken. */
export const findFailedScheduledJobs = (
  state: FleetState,
  cluster: ClusterRow,
  schedules: ClusterResponse['schedules'],
): Finding[] => {
  const ids = new Map(Object.keys(cluster.settled.roles).map((id) => [hostNameOf(state, id), id as HostId]))
  return schedules.flatMap(({ host, name }) => {
    const id = ids.get(host)
    const last = id === undefined ? null : latestJobIfFailed(state, cluster, { id, schedule: name })
    if (last === null || hasLaterSnapshot(state, cluster, last)) return []
    const planned = new Date(last.planned).toISOString().replace(':00.000Z', 'Z')
    const identify = {
      cluster: cluster.name,
      host,
      planned,
      tries: last.attempts,
      message: last.message ?? '',
    }
    return [{ level: 'note', said: createMessage('finding.no-snapshot', identify), on: [] }]
  })
}
