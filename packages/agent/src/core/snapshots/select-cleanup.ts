import { parseScheduledJobId, type SnapshotFact, type Time } from '@drover/protocol'
import { restorableSnapshotsOf, newestFirst } from './meta.ts'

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

const DAY_MS = 86_400_000

/**
 * Returns true for a snapshot that Drover took automatically before or after a change. Manual and scheduled
 * snapshots have other names.
 */
const isAutomaticSnapshot = (name: string): boolean =>
  /^(?:before|restored)-/.test(name) && parseScheduledJobId(`sched-${name}`) === null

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
