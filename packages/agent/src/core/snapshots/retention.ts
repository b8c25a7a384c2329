import {
  DAY_MS,
  isRestorableSnapshot,
  parseScheduledJobId,
  type Schedule,
  type ScheduledJob,
  type SnapshotFact,
  type Time,
} from '@drover/protocol'
import { newestFirst, restorableSnapshotsOf } from './meta.ts'

/** A data folder that a restore kept for rollback. `at` is when k3s last wrote to it, in ms. */
export type RollbackCopy = { readonly name: string; readonly at: Time }

/**
 * A host's snapshots and rollback copies, and the retention rule: keep the newest `keep` of each type, and
 * anything younger than `days`.
 */
export type CleanupInput = {
  readonly snapshots: readonly SnapshotFact[]
  readonly rollbackCopies: readonly RollbackCopy[]
  readonly cluster: string
  readonly keep: number
  readonly days: number
  readonly now: Time
}

/** The names of the snapshots and rollback folders that can be deleted. */
export type CleanupSelection = { readonly snapshots: readonly string[]; readonly folders: readonly string[] }

/**
 * Returns true for a snapshot that Drover took automatically before or after a change. Manual and scheduled
 * snapshots have other names.
 */
const isAutomaticSnapshot = (name: string): boolean =>
  /^(?:before|after|restored)-/.test(name) && parseScheduledJobId(`sched-${name}`) === null

/**
 * Returns the entries that are older than `days` and not among the newest `keep`. Entries dated in the future
 * are ignored.
 */
const expiredNames = (all: readonly RollbackCopy[], { keep, days, now }: CleanupInput): readonly string[] =>
  newestFirst(all.filter(({ at }) => at <= now))
    .slice(keep)
    .filter(({ at }) => at < now - days * DAY_MS)
    .map(({ name }) => name)

/**
 * Selects the old automatic snapshots and rollback copies to delete. It never selects the cluster's last good
 * snapshot, another cluster's snapshots, or those that a user requested.
 */
export const selectCleanup = (input: CleanupInput): CleanupSelection => {
  const { snapshots, cluster } = input
  const expired = expiredNames(
    snapshots.filter((one) => one.cluster === cluster && isAutomaticSnapshot(one.name)),
    input,
  )
  const good = restorableSnapshotsOf(snapshots, cluster)
  const last = good.every(({ name }) => expired.includes(name)) ? good[0]?.name : undefined
  return {
    snapshots: expired.filter((name) => name !== last),
    folders: expiredNames(input.rollbackCopies, input),
  }
}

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
