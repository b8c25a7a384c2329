import {
  type ScheduledJob,
  isRestorableSnapshot,
  parseScheduledJobId,
  type Schedule,
  type SnapshotFact,
  type Time,
} from '@drover/protocol'

/** Returns the planned time in a snapshot's name, or null if the snapshot isn't from this schedule. */
const plannedTimeOf = (name: string, schedule: string): Time | null => {
  const job = parseScheduledJobId(`sched-${name}`)
  return job?.schedule === schedule ? job.at : null
}

type ScheduledSnapshot = { readonly at: Time; readonly good: boolean }

/**
 * Returns the snapshots older than the newest `keep` restorable ones, or none if fewer than `keep` are
 * restorable.
 */
const beyondRetention = (
  oldestFirst: readonly ScheduledSnapshot[],
  keep: number,
): readonly ScheduledSnapshot[] => {
  const oldestKept = oldestFirst.filter(({ good }) => good).at(-keep)
  return oldestKept === undefined ? [] : oldestFirst.filter(({ at }) => at < oldestKept.at)
}

/**
 * Returns the jobs that delete a schedule's surplus snapshots after it has taken a new one. Other snapshots
 * are neither counted nor deleted.
 *
 * If the clock was set back, some snapshots are dated in the future. They never push out other snapshots.
 * While there are too many, one of them is deleted per run.
 */
export const selectPruneJobs = (
  snapshots: readonly SnapshotFact[],
  schedule: Pick<Schedule, 'name' | 'keep'>,
  { cluster, now }: { readonly cluster: string; readonly now: Time },
): readonly ScheduledJob[] => {
  const scheduled = snapshots
    .flatMap((one) => {
      const at = one.cluster === cluster ? plannedTimeOf(one.name, schedule.name) : null
      return at === null ? [] : [{ at, good: isRestorableSnapshot(one, cluster) }]
    })
    .toSorted((a, b) => a.at - b.at)
  const past = scheduled.filter(({ at }) => at <= now)
  const hasSurplus =
    past.some(({ good }) => good) && scheduled.filter(({ good }) => good).length > schedule.keep
  const future = hasSurplus ? scheduled.filter(({ at }) => at > now).slice(0, 1) : []
  return [...beyondRetention(past, schedule.keep), ...future].map(({ at }) => ({
    what: 'prune',
    schedule: schedule.name,
    at,
  }))
}
