import {
  ClusterNameSchema,
  type ScheduledJobResponse,
  type HostId,
  parseScheduledJobId,
  formatCompactTime,
} from '@drover/protocol'
import type { ClusterRow } from '../../store/clusters.ts'
import { type ScheduledJob, isJobOfCluster, scheduledJobIdOf } from '../../store/backups/scheduled-job.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { memberIdsIn } from '../../fleet/state/queries.ts'
import { schedulesView } from './schedules.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'

/** At most this many past jobs are listed per host. */
const MAX_JOBS_PER_HOST = 20

/** Lists the scheduled jobs of all clusters, latest first: each host's next job, then its recent ones. */
export const scheduledJobsView = (state: FleetState, now: number): ScheduledJobResponse[] =>
  [...state.clusters.values()]
    .flatMap((cluster) => [...upcomingJobs(state, cluster, now), ...finishedJobs(state, cluster)])
    .toSorted((a, b) => b.planned - a.planned)

const upcomingJobs = (state: FleetState, cluster: ClusterRow, now: number): readonly ScheduledJobResponse[] =>
  schedulesView(state, cluster, now).flatMap(({ host, name, nextAt }) => {
    if (nextAt === null) return []
    const job = identify(cluster, { host, schedule: name, planned: nextAt })
    return { ...job, state: 'due', attempts: 0, endedAt: null, message: null }
  })

type JobKey = Pick<ScheduledJobResponse, 'host' | 'schedule' | 'planned'>

const identify = (
  cluster: ClusterRow,
  named: JobKey,
): JobKey & Pick<ScheduledJobResponse, 'cluster' | 'snapshot'> => ({
  ...named,
  cluster: ClusterNameSchema.parse(cluster.name),
  snapshot: `${named.schedule}-${formatCompactTime(named.planned)}`,
})

/**
 * Returns the last attempt of each scheduled job, newest first. The last attempt determines the job's
 * outcome.
 */
const lastAttemptsOn = (state: FleetState, cluster: ClusterRow, id: HostId): readonly ScheduledJob[] => {
  const last = new Map<string, ScheduledJob>()
  for (const row of state.scheduledJobs.get(id) ?? []) {
    if (last.size === MAX_JOBS_PER_HOST) break
    if (isJobOfCluster(cluster, row) && !last.has(scheduledJobIdOf(row))) last.set(scheduledJobIdOf(row), row)
  }
  return [...last.values()]
}

const finishedJobs = (state: FleetState, cluster: ClusterRow): readonly ScheduledJobResponse[] =>
  memberIdsIn(cluster.resolved.roles).flatMap((id) =>
    lastAttemptsOn(state, cluster, id).flatMap((row) => {
      const job = parseScheduledJobId(scheduledJobIdOf(row))
      if (job === null) return []
      return {
        ...identify(cluster, { host: hostNameOf(state, id), schedule: job.schedule, planned: job.at }),
        state: row.state,
        attempts: row.attempt,
        endedAt: row.endedAt,
        message: row.message,
      }
    }),
  )
