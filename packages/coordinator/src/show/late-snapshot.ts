import { type Finding, isGoodSnapshot, parseCron, plannedAfter, say, wallClockOf } from '@drover/protocol'
import { onceFor } from '../once-for.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { hasWrongDate } from '../world/backups.ts'
import { toldSnapshots } from '../world/told-snapshots.ts'
import type { World } from '../world/world.ts'

/** A snapshot may start up to an hour after its scheduled time, and then takes a while. */
const PATIENCE = 2 * 3_600_000

/**
 * Returns when the newest good snapshot on the servers was taken, ignoring those with an implausible date.
 */
const newestOf = (world: World, cluster: ClusterRow, now: number): number | null => {
  const all = toldSnapshots(world, cluster)
    .filter(({ snapshot }) => isGoodSnapshot(snapshot, cluster.name) && !hasWrongDate(world, snapshot, now))
    .map(({ snapshot }) => snapshot.at)
  return all.length === 0 ? null : Math.max(...all)
}

/** Caches a spec's next scheduled time, because building a time zone's clock is slow. */
const plannedOf = onceFor((_spec: ClusterRow['spec']) => new Map<number, number | null>())

/** Returns the first time after `at` for which a spec schedules a snapshot, or null if it has no schedule. */
export const nextAfter = (spec: ClusterRow['spec'], at: number): number | null => {
  if (spec.snapshots === false) return null
  const known = plannedOf(spec)
  const before = known.get(at)
  if (before !== undefined) return before
  const [cron, clock] = [parseCron(spec.snapshots.schedule), wallClockOf(spec.snapshots.timeZone)]
  const next = cron === null || clock === null ? null : plannedAfter(cron, clock, at)
  known.clear()
  known.set(at, next)
  return next
}

const minuteOf = (at: number): string => `${new Date(at).toISOString().slice(0, 16)}Z`

/**
 * Reports a scheduled snapshot that is overdue at `now` (ms). Times before the last run are ignored, because
 * that run may have changed the schedule.
 */
export const findLateSnapshot = (world: World, cluster: ClusterRow, now: number): Finding[] => {
  const newest = newestOf(world, cluster, now)
  const run = world.runs.get(cluster.name)
  const planned = nextAfter(
    cluster.spec,
    Math.max(newest ?? 0, cluster.createdAt, run?.endedAt ?? run?.startedAt ?? 0),
  )
  if (planned === null || planned + PATIENCE > now) return []
  const since = minuteOf(newest ?? cluster.createdAt)
  const said = say('finding.snapshot-late', {
    cluster: cluster.name,
    since,
    planned: minuteOf(planned),
  })
  return [{ level: 'asks', said, on: [] }]
}
