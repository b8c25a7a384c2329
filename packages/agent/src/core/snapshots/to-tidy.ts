import { readFiringId, type SnapshotFact, type Time } from '@drover/protocol'
import { goodOnes, newestFirst } from './meta.ts'

/** A data folder that a restore kept for rollback. `at` is when k3s last wrote to it, in ms. */
export type Aside = { readonly name: string; readonly at: Time }

/**
 * A host's snapshots and rollback copies, and the retention rule: keep the newest `keep` of each type, and
 * anything younger than `days`.
 */
export type TidyInput = {
  readonly snapshots: readonly SnapshotFact[]
  readonly asides: readonly Aside[]
  readonly cluster: string
  readonly keep: number
  readonly days: number
  readonly now: Time
}

/** The names of the snapshots and rollback folders that can be deleted. */
export type ToTidy = { readonly snapshots: readonly string[]; readonly folders: readonly string[] }

const DAY = 86_400_000

/**
 * Returns true for a snapshot that Drover took automatically before or after a change. Manual and scheduled
 * snapshots have other names.
 */
const isOwn = (name: string): boolean =>
  /^(?:before|restored)-/.test(name) && readFiringId(`sched-${name}`) === null

/** Entries dated in the future don't count toward `keep`. */
const old = (all: readonly Aside[], { keep, days, now }: TidyInput): readonly string[] =>
  newestFirst(all.filter(({ at }) => at <= now))
    .slice(keep)
    .filter(({ at }) => at < now - days * DAY)
    .map(({ name }) => name)

/**
 * Selects the old automatic snapshots and rollback copies to delete. It never selects the cluster's last good
 * snapshot, another cluster's snapshots, or those that a user requested.
 */
export const toTidy = (input: TidyInput): ToTidy => {
  const { snapshots, cluster } = input
  const going = old(
    snapshots.filter((one) => one.cluster === cluster && isOwn(one.name)),
    input,
  )
  const good = goodOnes(snapshots, cluster)
  const last = good.every(({ name }) => going.includes(name)) ? good[0]?.name : undefined
  return { snapshots: going.filter((name) => name !== last), folders: old(input.asides, input) }
}
