// Each box records which change gave it each setting, and how healthy it was before. A setting that has broken
// boxes, however long afterwards, then reaches no further one.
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

export const findHeldSettings = (witnesses: readonly Witness[]): readonly HeldSetting[] => {
  const uses = witnesses.flatMap((witness) =>
    witness.changes
      .filter(({ baseline }) => baseline !== null)
      .flatMap((change) => {
        const [part] = faultsAfter(witness, change, witness.faults)
        const fault =
          part === undefined ? [] : [{ cluster: witness.cluster, revision: change.revision, part }]
        const isSuspect = part !== undefined || faultsAfter(witness, change, witness.undecided).length > 0
        return Object.entries(change.settings).map(([path, digest]) => ({ path, digest, fault, isSuspect }))
      }),
  )
  return [...Map.groupBy(uses, ({ path, digest }) => `${digest} ${path}`).values()].flatMap((same) => {
    const limit = same.length * MIN_BROKEN_SHARE
    const suspects = same.filter(({ isSuspect }) => isSuspect)
    const broken = same.flatMap(({ fault }) => fault)
    return suspects
      .slice(0, suspects.length < limit ? 0 : 1)
      .map(({ path, digest }) => ({ path, digest, broken: broken.length < limit ? [] : broken }))
  })
}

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
