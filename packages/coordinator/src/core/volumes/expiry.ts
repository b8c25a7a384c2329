import { DAY_MS, type Time } from '@drover/protocol'
import type { RetentionPolicy } from '@drover/protocol/backups'
import { countsDuring, type GracePeriod, isInGracePeriod } from '../backups/grace-period.ts'
import { selectByCounts } from '../backups/retention.ts'
import type { BackupRecord } from './backup-record.ts'
import { isInconsistent } from './consistency.ts'
import { judgeSizes, referencesToKeep } from './shrinking.ts'

/**
 * How long a replaced volume's backups are kept: the promised 30 days, plus the day that can pass between the
 * volume's last backup and its replacement.
 */
const EARLIER_VOLUME_MS = 31 * DAY_MS
/** How long a requested backup stays at least, so that a burst of requests deletes none at once. */
const REQUESTED_MS = DAY_MS
/** The backups that only a claim's own schedule has called for are thinned out, and go after a day. */
const EXTRA_COUNTS = { last: 4, hourly: 24 } as const
const EXTRA_MS = DAY_MS

type ExpiryInput = {
  /** Null if the spec doesn't back the claim up. Nothing expires then. */
  readonly retention: RetentionPolicy | null
  readonly grace: GracePeriod | null
  readonly now: Time
  /** The snapshots that lack data. */
  readonly incomplete: ReadonlySet<string>
}

/** A backup's age. Time counts only as far as both the clock and the newer backups show it. */
const ageOf = (backup: BackupRecord, [newest]: readonly BackupRecord[], now: Time): number =>
  Math.min(now - backup.at, (newest?.elapsedMs ?? 0) - (backup.elapsedMs ?? 0))

/** Returns the history of each volume that the claim has had lately. */
const recentVolumesOf = <B extends BackupRecord>(history: readonly B[], now: Time): readonly B[][] => {
  const volumes = Map.groupBy(history, ({ claimUid, volume }) => `${claimUid} ${volume}`)
  return [...volumes.values()].filter(
    ([last]) => last !== undefined && ageOf(last, history, now) < EARLIER_VOLUME_MS,
  )
}

const alsoOnly =
  <B>(isIncluded: (backup: B) => boolean) =>
  (backups: readonly B[]): readonly (readonly B[])[] =>
    backups.every(isIncluded) ? [backups] : [backups, backups.filter(isIncluded)]

/** Counts the scheduled, the requested and the extra backups separately. The spec's periods are for the first. */
const selectBackups = <B extends BackupRecord>(
  backups: readonly B[],
  counts: RetentionPolicy,
): readonly B[] => {
  const items = backups.map((backup) => ({ at: backup.at, since: backup.at, backup }))
  const requested = items.filter(({ backup }) => backup.isRequested === true)
  const extra = items.filter(({ backup }) => backup.isExtra === true)
  const scheduled = items.filter(({ backup }) => backup.isRequested !== true && backup.isExtra !== true)
  const isRecent = (backup: B): boolean => (backups[0]?.elapsedMs ?? 0) - (backup.elapsedMs ?? 0) < EXTRA_MS
  return [
    ...selectByCounts(scheduled, counts),
    ...selectByCounts(requested, { last: counts.last }),
    ...selectByCounts(extra, EXTRA_COUNTS).filter(([{ backup }]) => isRecent(backup)),
  ].map(([{ backup }]) => backup)
}

/**
 * Returns the backups of one claim that retention doesn't keep. The counts apply to the claim and to each of
 * its recent volumes, and again without the suspicious, incomplete or inconsistent backups, so that those
 * never displace a good backup. An incomplete backup still counts for retention, because a copy may yet send
 * its data back.
 */
export const expiredBackupsOf = <B extends BackupRecord>(
  history: readonly B[],
  { retention, grace, now, incomplete }: ExpiryInput,
): readonly B[] => {
  if (retention === null || history.length <= (retention.last ?? 0)) return []
  const { full, references } = judgeSizes(history)
  const isFull = new Set(full)
  const selected = [history, ...recentVolumesOf(history, now)]
    .flatMap(alsoOnly((backup) => isFull.has(backup)))
    .flatMap(alsoOnly(({ snapshot }) => !incomplete.has(snapshot)))
    .flatMap(alsoOnly((backup) => !isInconsistent(backup)))
    .flatMap((backups) => selectBackups(backups, countsDuring(grace, retention)))
  const peaks = history.filter(({ snapshot }) => snapshot === full[0]?.peak?.snapshot)
  const kept = new Set([...selected, ...referencesToKeep(references), ...peaks])
  const isTooYoung = (backup: B): boolean =>
    isInGracePeriod(grace, backup.at) ||
    (backup.isRequested === true && ageOf(backup, history, now) < REQUESTED_MS)
  return history.filter((backup) => !kept.has(backup) && !isTooYoung(backup))
}
