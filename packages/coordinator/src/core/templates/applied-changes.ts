// Each box records which change gave it each setting, and how healthy it was before. A setting that has broken
// boxes, however long afterwards, or after which they went silent, then reaches no further one.
import { brokenPartOf } from '../rollouts/health-gate.ts'

/** A digest of each setting of a revision, by its path. */
export type Settings = Readonly<Record<string, string>>

export type AppliedChange = {
  readonly revision: number
  /** What it changed, and no later change has. A removed setting has an empty digest. */
  readonly settings: Settings
  /** The box's faults before it. Null if it created the box, or an admin has accepted what it broke. */
  readonly baseline: readonly string[] | null
}

/** In a large fleet, some box always has a fault of its own. */
const MIN_BROKEN_SHARE = 0.1

/** No setting causes these, and `HostsHealthy` only repeats the hosts' conditions. */
const UNRELATED = /^(?:Reachable|ClockSynchronized|CertificatesValid|HostsHealthy)\b/

const settingsAfter = (changes: readonly AppliedChange[]): Settings =>
  Object.fromEntries(changes.flatMap(({ settings }) => Object.entries(settings)))

/** Adds a change to the record. Its `settings` are all those of its revision. */
export const withChange = (
  changes: readonly AppliedChange[],
  next: AppliedChange,
): readonly AppliedChange[] => {
  const present = settingsAfter(changes)
  const settings = Object.fromEntries(
    Object.keys({ ...present, ...next.settings })
      .map((path) => [path, next.settings[path] ?? ''] as const)
      .filter(([path, digest]) => digest !== (present[path] ?? '')),
  )
  const earlier = changes.map((change) => ({
    ...change,
    settings: Object.fromEntries(Object.entries(change.settings).filter(([path]) => !(path in settings))),
  }))
  return [...earlier, { ...next, settings }].filter((change) => Object.keys(change.settings).length > 0)
}

/**
 * A box of the template. Its faults are keys of a baseline, and `undecided` has workloads that may be
 * starting.
 */
export type Witness = {
  readonly cluster: string
  readonly changes: readonly AppliedChange[]
  readonly faults: readonly string[]
  readonly undecided: readonly string[]
  /** Set if it has been out of contact since its last change. It may still be reconnecting from a `brief` gap. */
  readonly silence: 'brief' | 'lasting' | null
}

/** Returns the faults that began after this change, and before the next one. */
const faultsAfter = (
  { changes }: Witness,
  change: AppliedChange,
  keys: readonly string[],
): readonly string[] =>
  keys
    .filter((key) => changes.findLast(({ baseline }) => baseline?.includes(key) !== true) === change)
    .flatMap((key) => brokenPartOf(key) ?? [])
    .filter((part) => !UNRELATED.test(part))

/** `broken` is empty while too many of the boxes with the setting have yet to show whether they work. */
export type HeldSetting = {
  readonly path: string
  readonly digest: string
  readonly broken: readonly { readonly cluster: string; readonly revision: number; readonly part: string }[]
}

/** A box that has a setting from a change, and what has followed that change. */
type Use = Omit<HeldSetting['broken'][number], 'part'> & {
  readonly path: string
  readonly digest: string
  readonly part: string | undefined
  readonly isSuspect: boolean
  readonly silence: Witness['silence']
}

const usesOf = (witness: Witness): readonly Use[] =>
  witness.changes
    .filter(({ baseline }) => baseline !== null)
    .flatMap((change) => {
      const [part] = faultsAfter(witness, change, witness.faults)
      const isSuspect = part !== undefined || faultsAfter(witness, change, witness.undecided).length > 0
      const silence = change === witness.changes.at(-1) ? witness.silence : null
      const use = { cluster: witness.cluster, revision: change.revision, part, isSuspect, silence }
      return Object.entries(change.settings).map(([path, digest]) => ({ ...use, path, digest }))
    })

/**
 * A silent box may only be switched off. As in a rollout, one is tolerated once another box has the setting,
 * and two once the setting is proven.
 */
const toleratedSilencesOf = (uses: number, isProven: boolean): number =>
  Math.max(uses * MIN_BROKEN_SHARE, isProven ? 2 : Math.min(1, uses - 1))

/** Returns the boxes that hold a setting back, or null if it may go on. */
const judgeSetting = (uses: readonly Use[], isProven: boolean): HeldSetting['broken'] | null => {
  const limit = uses.length * MIN_BROKEN_SHARE
  const tolerated = toleratedSilencesOf(uses.length, isProven)
  const broken = uses.flatMap(({ cluster, revision, part }) =>
    part === undefined ? [] : { cluster, revision, part },
  )
  if (broken.length >= limit) return broken
  const silent = uses.filter(({ silence }) => silence === 'lasting')
  if (silent.length > tolerated)
    return silent.map(({ cluster, revision }) => ({ cluster, revision, part: 'no contact since then' }))
  const isUndecided =
    uses.filter(({ isSuspect }) => isSuspect).length >= limit ||
    uses.filter(({ silence }) => silence !== null).length > tolerated
  return isUndecided ? [] : null
}

/** `proven` has the settings of the template's proven revision. */
export const findHeldSettings = (witnesses: readonly Witness[], proven: Settings): readonly HeldSetting[] =>
  [...Map.groupBy(witnesses.flatMap(usesOf), ({ path, digest }) => `${digest} ${path}`).values()].flatMap(
    (same) =>
      same.slice(0, 1).flatMap(({ path, digest }) => {
        const broken = judgeSetting(same, (proven[path] ?? '') === digest)
        return broken === null ? [] : { path, digest, broken }
      }),
  )

/** Returns the held settings that a revision would newly give a box. `changes` is null for a new box. */
export const heldSettingsFor = (
  held: readonly HeldSetting[],
  changes: readonly AppliedChange[] | null,
  next: Settings,
): readonly HeldSetting[] => {
  const present = changes && settingsAfter(changes)
  return held.filter(
    ({ path, digest }) =>
      (next[path] ?? '') === digest && (present === null || (present[path] ?? '') !== digest),
  )
}

/** Stops blaming these revisions for a box's faults. */
export const withAccepted = (
  changes: readonly AppliedChange[],
  revisions: readonly number[],
): readonly AppliedChange[] =>
  changes.map((change) => (revisions.includes(change.revision) ? { ...change, baseline: null } : change))
