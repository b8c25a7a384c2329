// A claim's own schedule may call for extra backups, between those that the schedule of all volumes would make.
// A daily budget for writes and uploads limits only the extra ones.
import { DAY_MS, type Time } from '@drover/protocol'
import type { BackupRecord } from './backup-record.ts'
import { type ClaimPolicy, intendedModeOf } from './claim-policy.ts'

/** This share of the budget may be used at once. The whole budget is refilled evenly within a day. */
const BURST_SHARE = 0.25

export type ClaimSchedule<B> = Pick<ClaimPolicy, 'schedule' | 'dailyBudgetBytes'> & {
  /** Without a schedule, it takes that of all volumes. */
  readonly nextTimeAfter: (backup: B, schedule?: string) => Time | null
}

/** The first paused copy is made at once, and mustn't displace a backup that the schedule has made. */
const isFirstPause = (before: BackupRecord, backup: BackupRecord): boolean =>
  intendedModeOf(before) === 'live' && intendedModeOf(backup) === 'pause'

/** Returns when the schedule of all volumes calls for the next backup. */
export const nextRegularTimeOf = <B extends BackupRecord>(
  history: readonly B[],
  { nextTimeAfter }: ClaimSchedule<B>,
): Time => {
  const last = history.find(({ isExtra, isRequested }) => isExtra !== true && isRequested !== true)
  return last === undefined ? 0 : (nextTimeAfter(last) ?? Infinity)
}

/** Returns what a new backup's record says about the schedule. The first full copy is free. */
export const scheduleStampFor = <B extends BackupRecord>(
  backup: BackupRecord & { readonly addedBytes: number; readonly writtenBytes?: number | undefined },
  history: readonly B[],
  schedule: ClaimSchedule<B>,
): Pick<BackupRecord, 'isExtra' | 'budgetUsedBytes'> => {
  const [before] = history
  if (before?.volume !== backup.volume) return {}
  const isExtra =
    backup.isRequested !== true && before.at <= backup.at && backup.at < nextRegularTimeOf(history, schedule)
  if (isFirstPause(before, backup)) return { isExtra }
  if (schedule.schedule === undefined || intendedModeOf(before) !== intendedModeOf(backup)) return {}
  const { dailyBudgetBytes } = schedule
  const refilled = (dailyBudgetBytes * Math.max(0, backup.at - before.at)) / DAY_MS
  const used =
    Math.max(0, (before.budgetUsedBytes ?? 0) - refilled) + backup.addedBytes + (backup.writtenBytes ?? 0)
  return {
    isExtra,
    budgetUsedBytes: Math.round(Math.min(dailyBudgetBytes, used)),
  }
}

/** Returns when the backup after a history's newest is due, and whether the budget has delayed it. */
export const nextBackupOf = <B extends BackupRecord>(
  history: readonly B[],
  schedule: ClaimSchedule<B>,
): { readonly at: Time | null; readonly isOverBudget: boolean } => {
  const [newest] = history
  const own = newest === undefined ? null : schedule.nextTimeAfter(newest, schedule.schedule)
  if (newest === undefined || own === null || schedule.schedule === undefined)
    return { at: own, isOverBudget: false }
  const excess = (newest.budgetUsedBytes ?? 0) / schedule.dailyBudgetBytes - BURST_SHARE
  const allowed = Math.min(newest.at + Math.ceil(excess * DAY_MS), nextRegularTimeOf(history, schedule))
  return { at: Math.max(own, allowed), isOverBudget: allowed > own }
}
