// The backups of one claim form its history. No clock decides their order, or how long they are kept.
import { HOUR_MS, type Time } from '@drover/protocol'
import type { BackupMode } from '@drover/protocol/volumes'
import type { BackupRecord, HistoryStamp } from './backup-record.ts'
import { intendedModeOf } from './claim-policy.ts'
import { INCONSISTENT_BEFORE_ALERT, isInconsistent } from './consistency.ts'
import { judgeSizes, sizeStampFor } from './shrinking.ts'

const MAX_GAP_MS = 24 * HOUR_MS
const INCONSISTENT_RETRY_MS = HOUR_MS / 4

/** Is negative if `a` comes earlier in a history. */
export const compareOrder = (a: HistoryStamp, b: HistoryStamp): number =>
  (a.epoch ?? -1) - (b.epoch ?? -1) || (a.counter ?? 0) - (b.counter ?? 0)

export const newestFirst = <B extends BackupRecord>(backups: readonly B[]): readonly B[] =>
  backups.toSorted((a, b) => compareOrder(b, a) || b.at - a.at)

/** Returns the stamp that makes a backup the newest of a history. */
export const stampFor = (
  backup: BackupRecord,
  history: readonly BackupRecord[],
  epoch: number,
): HistoryStamp => {
  const highest = (field: 'epoch' | 'counter' | 'elapsedMs'): number =>
    history.reduce((max, one) => Math.max(max, one[field] ?? 0), 0)
  const gapMs = Math.min(MAX_GAP_MS, Math.max(0, backup.at - (history[0]?.at ?? backup.at)))
  const elapsedMs = highest('elapsedMs') + gapMs
  return {
    epoch: Math.max(epoch, highest('epoch')),
    counter: highest('counter') + 1,
    elapsedMs,
    ...(isInconsistent(backup) && { inconsistentCount: (history[0]?.inconsistentCount ?? 0) + 1 }),
    ...sizeStampFor({ ...backup, elapsedMs }, history),
  }
}

type Schedule<B> = {
  readonly mode: BackupMode
  /** The claim's current volume. */
  readonly volume: string
  readonly now: Time
  readonly nextTimeAfter: (backup: B) => Time | null
  /** The snapshots that lack data. */
  readonly incomplete: ReadonlySet<string>
}

const retryMsAfter = (backup: BackupRecord, incomplete: ReadonlySet<string>): number | null => {
  if ((backup.inconsistentCount ?? Infinity) < INCONSISTENT_BEFORE_ALERT) return INCONSISTENT_RETRY_MS
  return incomplete.has(backup.snapshot) ? HOUR_MS : null
}

/**
 * Returns when a claim's next backup is due, or null if its schedule has no further time. If the newest
 * backup is dated in the future, a new backup is due now and becomes the newest.
 */
export const dueTimeOf = <B extends BackupRecord>(
  history: readonly B[],
  { mode, volume, now, nextTimeAfter, incomplete }: Schedule<B>,
): Time | null => {
  const [newest] = history
  if (newest === undefined || intendedModeOf(newest) !== mode || newest.at > now) return now
  // A restore or a move has replaced a volume with a bad backup. Back up the new one now, to end the alert.
  if (newest.volume !== volume && (isInconsistent(newest) || judgeSizes(history).full[0] !== newest))
    return now
  const next = nextTimeAfter(newest)
  const retryMs = retryMsAfter(newest, incomplete)
  return retryMs === null ? next : Math.min(next ?? Infinity, newest.at + retryMs)
}

/**
 * Whether a backup that begins now counts as requested. One that is due anyway counts as scheduled, and the
 * retry of a failed request doesn't.
 */
export const isAheadOfSchedule = (dueAt: Time | null, now: Time): boolean => dueAt === null || dueAt > now
