// A change of the spec deletes no backup at once. It starts a grace period, during which the backups that
// existed stay, whatever the new counts select. Snapshots and volumes share this rule.
import { DAY_MS, type Ms, type Time } from '@drover/protocol'
import { RETENTION_RULES, type RetentionPolicy } from '@drover/protocol/backups'

export const GRACE_DAYS = 7
export const GRACE_MS: Ms = GRACE_DAYS * DAY_MS
/** The coordinator's clock can jump only at a restart, so a restart counts as at most this long. */
const MAX_RESTART_MS: Ms = DAY_MS

export type GracePeriod = {
  /** It protects the backups that were stored up to this time. */
  readonly storedUntil: Time
  /**
   * The counts before the change. They go on applying, and the days don't begin, until the new spec is fully
   * applied, so a cancelled run deletes nothing. Null from then on.
   */
  readonly earlierCounts: RetentionPolicy | null
  /** What was left at `countedAt`, by the clock of the coordinator's start `epoch`. */
  readonly remainingMs: Ms
  readonly countedAt: Time
  readonly epoch: number
}

/** The coordinator's clock, and the number of its start. */
export type Moment = { readonly now: Time; readonly epoch: number }

const largerCounts = (a: RetentionPolicy, b: RetentionPolicy): RetentionPolicy =>
  Object.fromEntries(RETENTION_RULES.map((rule) => [rule, Math.max(a[rule] ?? 0, b[rule] ?? 0)]))

export const lowersCounts = (before: RetentionPolicy, after: RetentionPolicy): boolean =>
  RETENTION_RULES.some((rule) => (after[rule] ?? 0) < (before[rule] ?? 0))

type SpecChange = Moment & {
  readonly earlierCounts: RetentionPolicy
  /** When the existing backups were stored. That may be after `now`, if the clock was set back. */
  readonly storedAt: readonly Time[]
}

/** Starts a grace period. It replaces the current one, whose backups it protects too. */
export const startGracePeriod = (current: GracePeriod | null, change: SpecChange): GracePeriod => ({
  storedUntil: change.storedAt.reduce((latest, at) => Math.max(latest, at), change.now),
  earlierCounts: largerCounts(current?.earlierCounts ?? {}, change.earlierCounts),
  remainingMs: GRACE_MS,
  countedAt: change.now,
  epoch: change.epoch,
})

type SpecState = Moment & {
  /** When the spec was fully applied, or null while it isn't. */
  readonly appliedAt: Time | null
  /** The spec turns these backups off. No time counts meanwhile. */
  readonly isOff: boolean
}

/** Returns a stored grace period as it stands now, or null once it has ended. */
export const advanceGracePeriod = (stored: GracePeriod | null, spec: SpecState): GracePeriod | null => {
  if (stored === null) return null
  const { now, epoch, appliedAt, isOff } = spec
  const isWaiting = stored.earlierCounts !== null
  if (isWaiting && appliedAt === null) return stored
  const from = Math.max(stored.countedAt, isWaiting ? (appliedAt ?? 0) : 0)
  const elapsedMs = Math.min(Math.max(0, now - from), epoch === stored.epoch ? Infinity : MAX_RESTART_MS)
  const remainingMs = stored.remainingMs - (isOff ? 0 : elapsedMs)
  const storedUntil = isWaiting ? Math.max(stored.storedUntil, from) : stored.storedUntil
  return remainingMs > 0 ? { storedUntil, earlierCounts: null, remainingMs, countedAt: now, epoch } : null
}

/** Returns the counts that apply during a grace period. */
export const countsDuring = (grace: GracePeriod | null, counts: RetentionPolicy): RetentionPolicy =>
  grace === null || grace.earlierCounts === null ? counts : largerCounts(grace.earlierCounts, counts)

export const isInGracePeriod = (grace: GracePeriod | null, storedAt: Time): boolean =>
  grace !== null && storedAt <= grace.storedUntil
