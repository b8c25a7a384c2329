import { DAY_MS, HOUR_MS, type Ms, type Snapshot, type Time } from '@drover/protocol'
import type { RetentionPolicy, RetentionReason } from '@drover/protocol/backups'
import { countsDuring, type GracePeriod, isInGracePeriod } from './grace-period.ts'

/** A server's clock may be this far ahead before the dates of its snapshots are distrusted. */
const MAX_CLOCK_SKEW_MS: Ms = 3_600_000

/**
 * True if a snapshot's timestamp is later than `existedAt`, a time when it was known to exist. For a backup,
 * pass its upload time, so that it stays flagged even after its false date has passed.
 */
export const isSnapshotFutureDated = (snapshot: Pick<Snapshot, 'at'>, existedAt: Time): boolean =>
  snapshot.at > existedAt + MAX_CLOCK_SKEW_MS

/** For this long after a backup is stored, uploads from one other host alone can't cause it to be pruned. */
const SINGLE_SOURCE_PROTECTION_MS: Ms = 30 * DAY_MS
/** A backup that is stored this much later than its date may have been backdated. */
const LATE_ARRIVAL_MS: Ms = DAY_MS
const MAX_CLOCK_STEP_MS: Ms = 60_000

/** For this many days, one backup per day is kept in addition to those that the policy's counts select. */
export const RECENT_DAYS = 7

/** One backup of a series. A host chooses `at`, but only the coordinator's clock sets `since`. */
export type RetentionItem = {
  readonly at: Time
  /** When the coordinator stored it. */
  readonly since: Time
  /** The host that uploaded it, if that is known. */
  readonly from?: string | null
  readonly isDamaged?: boolean
  readonly isRequested?: boolean
}

export type RetentionInput = {
  readonly policy: RetentionPolicy
  /** Also keep one backup for each of this many days on which any was stored, up to the newest good one. */
  readonly recentDays: number
  readonly grace?: GracePeriod | null
  /**
   * No retention rule counts back from this time. It is only used to end the protection from a single host's
   * uploads, and to detect a clock that was set back.
   */
  readonly now: Time
}

type RetainedItems<T> = readonly (readonly [T, RetentionReason])[]

const dayOf = (at: Time): number => Math.floor(at / DAY_MS)

/** Numbers the periods of each rule, in UTC. Weeks start on Monday. */
const PERIODS = [
  ['hourly', (at: Time): number => Math.floor(at / HOUR_MS)],
  ['daily', dayOf],
  ['weekly', (at: Time): number => Math.floor((dayOf(at) + 3) / 7)],
  ['monthly', (at: Time): number => new Date(at).getUTCFullYear() * 12 + new Date(at).getUTCMonth()],
] as const

const newestFirst = <T extends RetentionItem>(all: readonly T[]): readonly T[] =>
  all.toSorted((a, b) => b.at - a.at)

const hasWrongDate = (item: RetentionItem): boolean => isSnapshotFutureDated(item, item.since)

const retainWithReason = <T>(items: readonly T[], reason: RetentionReason): RetainedItems<T> =>
  items.map((item) => [item, reason])

/** Returns the newest backup of a period, preferring backups that were stored on time to those stored late. */
const bestOf = <T extends RetentionItem>(period: readonly T[]): readonly T[] =>
  [...period.filter(({ at, since }) => since - at <= LATE_ARRIVAL_MS), ...period].slice(0, 1)

/** Applies the counts to good backups, newest first. The newest always stays. */
export const selectByCounts = <T extends RetentionItem>(
  good: readonly T[],
  policy: RetentionPolicy,
): RetainedItems<T> => [
  ...retainWithReason(good.slice(0, Math.max(1, policy.last ?? 0)), 'last'),
  ...PERIODS.filter(([rule]) => (policy[rule] ?? 0) > 0).flatMap(([rule, periodOf]) => {
    const periods = [...Map.groupBy(good, ({ at }) => periodOf(at)).values()]
    return retainWithReason(periods.slice(0, policy[rule]).flatMap(bestOf), rule)
  }),
]

/**
 * Applies the counts to all backups, newest first; damaged and misdated backups never displace a good backup.
 * A damaged backup stays as long as the counts would select it, because the fault may lie with a key or a
 * mount. A misdated backup stays until enough backups have followed it.
 */
const selectAmong = <T extends RetentionItem>(
  all: readonly T[],
  policy: RetentionPolicy,
): RetainedItems<T> => {
  const intact = all.filter(({ isDamaged }) => isDamaged !== true)
  const good = intact.filter((item) => !hasWrongDate(item))
  const wouldBeSelected = (one: T): boolean =>
    selectByCounts(newestFirst([one, ...good]), policy).some(([item]) => item === one)
  const isFollowed = (one: T): boolean => {
    const later = intact.filter((other) =>
      hasWrongDate(other) ? other.at > one.at : other.since > one.since,
    )
    return later.length >= Math.max(1, policy.last ?? 0)
  }
  return [
    ...selectByCounts(good, policy),
    ...retainWithReason(
      all.filter((item) => item.isDamaged === true && !hasWrongDate(item) && wouldBeSelected(item)),
      'damaged',
    ),
    ...retainWithReason(
      all.filter((item) => hasWrongDate(item) && !isFollowed(item)),
      'misdated',
    ),
  ]
}

/**
 * Selects one backup for each recent day, by the time when it was stored. A flood of bad uploads can fill
 * every count of the policy, but can't displace the backups that were stored on earlier days.
 */
const selectRecent = <T extends RetentionItem>(all: readonly T[], days: number): readonly T[] => {
  const good = all.filter((item) => item.isDamaged !== true && !hasWrongDate(item))
  const before = dayOf(good[0]?.since ?? 0) - days
  const recent = days === 0 ? [] : good.filter(({ since }) => dayOf(since) > before)
  return [...Map.groupBy(recent, ({ since }) => dayOf(since)).values()].flatMap((day) => day.slice(0, 1))
}

/** Returns the recently stored backups that would be kept without the uploads of some other host. */
const selectDisplaced = <T extends RetentionItem>(all: readonly T[], input: RetentionInput): readonly T[] =>
  [...new Set(all.map(({ from }) => from))]
    .flatMap((host) =>
      selectAmong(
        all.filter(({ from }) => from !== host),
        input.policy,
      ),
    )
    .map(([item]) => item)
    .filter(({ since }) => input.now - since < SINGLE_SOURCE_PROTECTION_MS)

const selectInGracePeriod = <T extends RetentionItem>(
  all: readonly T[],
  policy: RetentionPolicy,
  grace: GracePeriod | null,
): readonly T[] =>
  grace === null
    ? []
    : [
        ...all.filter(({ since }) => isInGracePeriod(grace, since)),
        ...selectAmong(all, countsDuring(grace, policy)).map(([item]) => item),
      ]

/**
 * Decides which backups of one series are kept, and returns the reasons for each. The others may be deleted.
 * As in restic, a backup stays if any rule selects it, and only periods that have a backup are counted.
 */
export const applyRetention = <T extends RetentionItem>(
  items: readonly T[],
  input: RetentionInput,
): ReadonlyMap<T, readonly RetentionReason[]> => {
  const { grace = null } = input
  const automatic = items.filter(({ isRequested }) => isRequested !== true)
  // After the coordinator's clock was set back, backups with a future `since` would displace every new
  // backup.
  const isAhead = ({ since }: T): boolean => since > input.now + MAX_CLOCK_STEP_MS
  const counted = newestFirst(automatic.filter((item) => !isAhead(item)))
  const reasons = new Map<T, readonly RetentionReason[]>()
  for (const [item, reason] of selectAmong(counted, input.policy))
    reasons.set(item, [...(reasons.get(item) ?? []), reason])
  const safeguards = [
    ...retainWithReason(
      items.filter(({ isRequested }) => isRequested === true),
      'requested',
    ),
    ...retainWithReason(automatic.filter(isAhead), 'misdated'),
    ...retainWithReason(selectDisplaced(counted, input), 'other-server'),
    ...retainWithReason(selectRecent(counted, input.recentDays), 'recent'),
    ...retainWithReason(selectInGracePeriod(counted, input.policy, grace), 'grace-period'),
  ]
  for (const [item, reason] of safeguards) if (!reasons.has(item)) reasons.set(item, [reason])
  return reasons
}
