import type { Time } from '@drover/protocol'
import {
  type BackupManifest,
  backupSeriesOf,
  backupTimeOf,
  type RetentionPolicy,
  type RetentionReason,
} from '@drover/protocol/backups'
import { type CopyStanding, mayDeleteCopy } from './deletion-rule.ts'
import { applyRetention } from './retention.ts'

type CopyRetention = {
  readonly policy: RetentionPolicy
  readonly recentDays: number
  readonly now: Time
  readonly isRequested?: (backup: BackupManifest) => boolean
}

export type CopyVerdict = {
  readonly manifest: BackupManifest
  readonly isKept: boolean
  readonly reasons: readonly RetentionReason[]
}

/** Two archives of one snapshot differ only in the keys that open them. */
const contentOf = ({ id, cluster }: BackupManifest): string =>
  cluster === null ? id : `${cluster.snapshot.name} ${cluster.snapshot.sha256}`

const writtenOrder = (a: BackupManifest, b: BackupManifest): number =>
  a.epoch - b.epoch || a.createdAt - b.createdAt || Number(a.id > b.id) - Number(a.id < b.id)

/** Whether two archives of a series hold the same snapshot, and the first was written later. */
export const replacesCopy = (later: BackupManifest, earlier: BackupManifest): boolean =>
  contentOf(later) === contentOf(earlier) && writtenOrder(later, earlier) > 0

const judgeSeries = (series: readonly BackupManifest[], input: CopyRetention): readonly CopyVerdict[] => {
  const written = series.toSorted(writtenOrder)
  const current = new Map(written.map((manifest) => [contentOf(manifest), manifest]))
  const items = [...current.values()].toReversed().map((manifest) => ({
    manifest,
    at: backupTimeOf(manifest),
    since: manifest.createdAt,
    isRequested: input.isRequested?.(manifest) === true,
  }))
  const kept = new Map([...applyRetention(items, input)].map(([{ manifest }, why]) => [manifest, why]))
  return written
    .toReversed()
    .toSorted((a, b) => backupTimeOf(b) - backupTimeOf(a))
    .map((manifest) => ({
      manifest,
      isKept: kept.has(manifest),
      reasons: current.get(contentOf(manifest)) === manifest ? (kept.get(manifest) ?? []) : ['replaced'],
    }))
}

/**
 * Applies retention to the archives in one place, series by series and newest first. Of two archives of one
 * snapshot, only the later one counts.
 */
export const judgeCopies = (
  copies: readonly BackupManifest[],
  input: CopyRetention,
): readonly CopyVerdict[] =>
  [...Map.groupBy(copies, backupSeriesOf)]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([, series]) => judgeSeries(series, input))

const COPIES_PER_SERIES = 2

/** For a misdated backup, `at` is when the coordinator received it. */
type DatedBackup = { readonly path: string; readonly at: Time; readonly isMisdated?: boolean }
type HeldBackup = DatedBackup & { readonly standing: CopyStanding }

/** One series on one host. `held` has only the copies whose manifests this coordinator has verified. */
type SeriesOnHost = {
  readonly held: readonly HeldBackup[]
  /** The backups on the coordinator's disk. */
  readonly available: readonly DatedBackup[]
  readonly now: Time
}

/**
 * The copies in `drop` are deleted once `add` is stored completely. The copies in `spare` may be deleted
 * earlier, if `add` needs the space.
 */
export type CopyChange = {
  readonly add: string | null
  readonly drop: readonly string[]
  readonly spare: readonly string[]
}

/**
 * Leaves out backups dated in the future, which would otherwise always be the newest. Such a backup doesn't
 * count towards the number of copies, and isn't deleted.
 */
const newestFirst = <T extends DatedBackup>(backups: readonly T[], now: Time): readonly T[] =>
  backups.filter(({ at }) => at <= now).toSorted((a, b) => b.at - a.at || (a.path < b.path ? 1 : -1))

const hasCorrectDate = ({ isMisdated }: DatedBackup): boolean => isMisdated !== true

/**
 * Returns the next change that brings a holder towards the newest backups of a series. The host's own copies
 * compete with the coordinator's, because after a recovery they are the newer ones. Misdated backups never
 * displace the newest correctly dated one, which is the one that a restore chooses.
 */
export const planCopyChange = ({ held, available, now }: SeriesOnHost): CopyChange => {
  const isHeld = (path: string): boolean =>
    held.some((one) => one.path === path && one.standing !== 'damaged')
  const missing = available.filter(({ path }) => !isHeld(path))
  const known = newestFirst([...held.filter(({ path }) => isHeld(path)), ...missing], now)
  const wanted = [...known.filter(hasCorrectDate).slice(0, 1), ...known.slice(0, COPIES_PER_SERIES)]
  const add = wanted.find(({ path }) => !isHeld(path))
  const replacedBy = (copies: readonly HeldBackup[], count: number): readonly string[] => {
    const proved = newestFirst(copies, now).filter(({ standing }) => standing === 'proved')
    const oldestKept = proved.slice(count - 1, count)
    const isReplaced = (old: HeldBackup): boolean =>
      mayDeleteCopy(
        [oldestKept, hasCorrectDate(old) ? proved.filter(hasCorrectDate) : proved].map((successors) =>
          successors.filter(({ at }) => at > old.at).map(({ standing }) => standing),
        ),
      )
    return held.filter((old) => old.path !== add?.path && isReplaced(old)).map(({ path }) => path)
  }
  const added = add === undefined ? [] : [{ ...add, standing: 'proved' as const }]
  return {
    add: add?.path ?? null,
    drop: replacedBy([...held, ...added], COPIES_PER_SERIES),
    spare: add === undefined ? [] : replacedBy(held, 1),
  }
}
