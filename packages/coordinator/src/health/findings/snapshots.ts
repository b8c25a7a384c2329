import {
  type ClusterResponse,
  type Finding,
  type HostId,
  isRestorableSnapshot,
  nextCronTime,
  parseCron,
  parseScheduledJobId,
  wallClockOf,
} from '@drover/protocol'
import { notice, warning } from './levels.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { hasWrongDate, isFromBeforeEtcd } from '../../backups/catalog/cluster-backups.ts'
import { reportedSnapshotsOf } from '../../backups/snapshots/reported-snapshots.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { isJobOfCluster, type ScheduledJob, scheduledJobIdOf } from '../../store/backups/scheduled-job.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { latenessOf } from '../../fleet/state/absences.ts'

/**
 * How late a snapshot may be before it is reported. It may start up to an hour after its scheduled time, and
 * then takes a while.
 */
const GRACE_MS = 2 * 3_600_000

/** Returns the servers' snapshots that a restore could use, without those that have an implausible date. */
export const goodSnapshotsOf = (state: FleetState, cluster: ClusterRow, now: number) =>
  reportedSnapshotsOf(state, cluster)
    .filter(
      ({ snapshot }) => isRestorableSnapshot(snapshot, cluster.name) && !hasWrongDate(state, snapshot, now),
    )
    .filter(({ snapshot }) => !isFromBeforeEtcd(state, cluster, snapshot))

/** Caches a spec's next scheduled snapshot time, because the time zone conversion is slow to set up. */
const nextTimeCacheOf = memoizeByIdentity((_spec: ClusterRow['spec']) => new Map<number, number | null>())

/** Returns the first time after `at` for which a spec schedules a snapshot, or null if it has no schedule. */
export const nextSnapshotAfter = (spec: ClusterRow['spec'], at: number): number | null => {
  if (spec.snapshots === false) return null
  const cache = nextTimeCacheOf(spec)
  const cached = cache.get(at)
  if (cached !== undefined) return cached
  const cron = parseCron(spec.snapshots.schedule)
  const clock = wallClockOf(spec.snapshots.timeZone)
  const next = cron === null || clock === null ? null : nextCronTime(cron, clock, at)
  cache.clear()
  cache.set(at, next)
  return next
}

/** Returns when a cluster's first scheduled snapshot was due, or null if it has no schedule. */
export const firstSnapshotDueAt = memoizeByIdentity(({ spec, createdAt }: ClusterRow) =>
  nextSnapshotAfter(spec, createdAt),
)

const minuteOf = (at: number): string => `${new Date(at).toISOString().slice(0, 16)}Z`

/**
 * Reports a scheduled snapshot that is overdue at `now` (ms). Scheduled times before the last plan execution
 * are ignored, because it may have changed the schedule.
 */
const findOverdueSnapshot = (state: FleetState, cluster: ClusterRow, now: number): Finding[] => {
  const times = goodSnapshotsOf(state, cluster, now).map(({ snapshot }) => snapshot.at)
  const newest = times.length === 0 ? null : Math.max(...times)
  const run = state.runs.get(cluster.name)
  const planned = nextSnapshotAfter(
    cluster.spec,
    Math.max(newest ?? 0, cluster.createdAt, run?.endedAt ?? run?.startedAt ?? 0),
  )
  if (planned === null || latenessOf(state, cluster, { dueAt: planned, now }) < GRACE_MS) return []
  const since = minuteOf(newest ?? cluster.createdAt)
  return [warning('finding.snapshot-late', { cluster: cluster.name, since, planned: minuteOf(planned) })]
}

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
    return [notice('finding.no-snapshot', args)]
  })
}

/**
 * Reports failed snapshot jobs, or else an overdue snapshot. A failed job is informational until the
 * cluster's next snapshot is overdue, and then becomes a warning.
 */
export const findSnapshotProblems = (
  state: FleetState,
  cluster: ClusterRow,
  { schedules, now }: Pick<ClusterResponse, 'schedules'> & { readonly now: number },
): Finding[] => {
  const missed = findFailedScheduledJobs(state, cluster, schedules)
  const late = findOverdueSnapshot(state, cluster, now)
  if (missed.length === 0) return late
  return late.length === 0 ? missed : missed.map((one) => ({ ...one, level: 'asks' }))
}
