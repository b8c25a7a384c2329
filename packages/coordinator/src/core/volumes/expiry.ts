import type { Time } from '@drover/protocol'
import type { RetentionPolicy } from '@drover/protocol/backups'
import { selectByCounts } from '../backups/retention.ts'
import { type BackupRecord, fullBackupsOf } from './history.ts'

/**
 * How long a replaced volume's backups are kept: the promised 30 days, plus the day that can pass between the
 * volume's last backup and its replacement.
 */
const EARLIER_VOLUME_MS = 31 * 86_400_000

export type ExpiryInput = {
  readonly retention: RetentionPolicy
  readonly now: Time
  /** The snapshots that lack data. */
  readonly incomplete: ReadonlySet<string>
}

/** Returns the history of each volume that the claim has had lately. */
const recentVolumesOf = <B extends BackupRecord>(history: readonly B[], now: Time): readonly B[][] => {
  const elapsedMs = history[0]?.elapsedMs ?? 0
  const isRecent = (last: B): boolean =>
    Math.min(now - last.at, elapsedMs - (last.elapsedMs ?? 0)) < EARLIER_VOLUME_MS
  const volumes = Map.groupBy(history, ({ claimUid, volume }) => `${claimUid} ${volume}`)
  return [...volumes.values()].filter(([last]) => last !== undefined && isRecent(last))
}

/**
 * Returns the backups of one claim that retention doesn't keep. The counts apply to the claim and to each of
 * its recent volumes, and again without the suspicious or incomplete backups, so that those never displace a
 * good backup. An incomplete backup still counts for retention, because a copy may yet send its data back.
 */
export const expiredBackupsOf = <B extends BackupRecord>(
  history: readonly B[],
  { retention, now, incomplete }: ExpiryInput,
): readonly B[] => {
  if (history.length <= (retention.last ?? 0)) return []
  const full = new Set(fullBackupsOf(history))
  const alsoOnly =
    (isIncluded: (backup: B) => boolean) =>
    (backups: readonly B[]): readonly (readonly B[])[] =>
      backups.every(isIncluded) ? [backups] : [backups, backups.filter(isIncluded)]
  const kept = new Set(
    [history, ...recentVolumesOf(history, now)]
      .flatMap(alsoOnly((backup) => full.has(backup)))
      .flatMap(alsoOnly(({ snapshot }) => !incomplete.has(snapshot)))
      .map((backups) => backups.map((backup) => ({ at: backup.at, since: backup.at, backup })))
      .flatMap((items) => selectByCounts(items, retention))
      .map(([{ backup }]) => backup),
  )
  return history.filter((backup) => !kept.has(backup))
}
