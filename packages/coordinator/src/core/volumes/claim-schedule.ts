// A claim's own schedule may call for extra backups, between those that the schedule of all volumes would make.
// The disks' daily budgets limit only the extra ones.
import type { Time } from '@drover/protocol'
import type { BackupRecord } from './backup-record.ts'
import { type ClaimPolicy, intendedModeOf } from './claim-policy.ts'
import { allowedTimeOf, type BudgetTotals } from './disk-budget.ts'

export type ClaimSchedule<B> = Pick<ClaimPolicy, 'schedule'> & {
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

/** Whether a backup is the first of its volume or its mode, and so copies everything. */
export const isFullCopy = (backup: BackupRecord, before: BackupRecord | undefined): boolean =>
  before?.volume !== backup.volume || intendedModeOf(before) !== intendedModeOf(backup)

/** Returns what a new backup's record says about the schedule. */
export const scheduleStampFor = <B extends BackupRecord>(
  backup: BackupRecord,
  history: readonly B[],
  schedule: ClaimSchedule<B>,
): Pick<BackupRecord, 'isExtra'> => {
  const [before] = history
  if (before?.volume !== backup.volume) return {}
  const isExtra =
    backup.isRequested !== true && before.at <= backup.at && backup.at < nextRegularTimeOf(history, schedule)
  const isOnOwnSchedule = schedule.schedule !== undefined && !isFullCopy(backup, before)
  return isOnOwnSchedule || isFirstPause(before, backup) ? { isExtra } : {}
}

/** Returns when the backup after a history's newest is due, and the disk whose budget has delayed it. */
export const nextBackupOf = <B extends BackupRecord>(
  history: readonly B[],
  schedule: ClaimSchedule<B>,
  totals: BudgetTotals,
): { readonly at: Time | null; readonly spentDisk: string | null } => {
  const [newest] = history
  const own = newest === undefined ? null : schedule.nextTimeAfter(newest, schedule.schedule)
  if (newest === undefined || own === null || schedule.schedule === undefined)
    return { at: own, spentDisk: null }
  const { at, disk } = allowedTimeOf(newest, totals)
  const allowed = Math.min(at, nextRegularTimeOf(history, schedule))
  return { at: Math.max(own, allowed), spentDisk: allowed > own ? disk : null }
}
