import {
  type Firing,
  isGoodSnapshot,
  readFiringId,
  type Schedule,
  type SnapshotFact,
  type Time,
} from '@drover/protocol'

/** Returns the planned time in a snapshot's name, or null if the snapshot isn't from this schedule. */
const madeFor = (name: string, schedule: string): Time | null => {
  const firing = readFiringId(`sched-${name}`)
  return firing?.schedule === schedule ? firing.at : null
}

type Made = { readonly at: Time; readonly good: boolean }

/** Returns the snapshots older than the `keep` newest good ones, or none if there are fewer good ones. */
const beyondKeep = (oldestFirst: readonly Made[], keep: number): readonly Made[] => {
  const oldestKept = oldestFirst.filter(({ good }) => good).at(-keep)
  return oldestKept === undefined ? [] : oldestFirst.filter(({ at }) => at < oldestKept.at)
}

/**
 * The snapshots to remove after a schedule has taken one. Only the schedule's own are counted or removed.
 * Snapshots dated in the future were taken before the clock was set back, so they never push out others; each
 * new snapshot replaces one of them instead.
 */
export const toPrune = (
  snapshots: readonly SnapshotFact[],
  schedule: Pick<Schedule, 'name' | 'keep'>,
  { cluster, now }: { readonly cluster: string; readonly now: Time },
): readonly Firing[] => {
  const made = snapshots
    .flatMap((one) => {
      const at = one.cluster === cluster ? madeFor(one.name, schedule.name) : null
      return at === null ? [] : [{ at, good: isGoodSnapshot(one, cluster) }]
    })
    .toSorted((a, b) => a.at - b.at)
  const past = made.filter(({ at }) => at <= now)
  const hasSurplus = past.some(({ good }) => good) && made.filter(({ good }) => good).length > schedule.keep
  const future = hasSurplus ? made.filter(({ at }) => at > now).slice(0, 1) : []
  return [...beyondKeep(past, schedule.keep), ...future].map(({ at }) => ({
    what: 'prune',
    schedule: schedule.name,
    at,
  }))
}
