// Notices that a volume has lost most of its data, at once or over some days. A backup is `full` unless it is
// far smaller than one of the references: the last full backup, and the largest of each of the days before.
import { DAY_MS } from '@drover/protocol'
import { DATABASE_LOG } from '@drover/protocol/volumes'
import type { BackupRecord, SizeStamp } from './backup-record.ts'

const REFERENCE_DAYS = 7
/** Small volumes often halve, as when a log is rotated. */
const MIN_LOSS_BYTES = 1_048_576
/** A log grows with the load, and shrinks whenever it is recycled or rewritten. Only an empty one is a loss. */
const MOSTLY_LOGS: ReadonlySet<unknown> = new Set([DATABASE_LOG, 'Redis'])
const MIN_LOG_BYTES = 1000
const UNSTAMPED_LINEAGE = 'unstamped'

/** A size is usual if this many recent backups were within a fifth of it. */
const USUAL_SIZE_BACKUPS = 2

const omissionsOf = ({ omit }: BackupRecord): string =>
  JSON.stringify([omit?.folders ?? [], omit?.caches ?? false])

/** A dump's size says nothing about the size of the files, nor does a backup that leaves out other folders. */
const isComparable = (a: BackupRecord, b: BackupRecord): boolean =>
  (a.mode === 'dump') === (b.mode === 'dump') && (a.omit === b.omit || omissionsOf(a) === omissionsOf(b))

const isFarSmaller = (backup: BackupRecord, before: BackupRecord): boolean => {
  const { bytes } = backup
  if (MOSTLY_LOGS.has(backup.database) && bytes >= MIN_LOG_BYTES) return false
  if (!isComparable(backup, before)) return bytes === 0 && before.bytes > 0
  return hasLostMostOf(bytes, before.bytes)
}

export const hasLostMostOf = (bytes: number, before: number): boolean =>
  bytes < before / 10 || (bytes < before / 2 && before - bytes >= MIN_LOSS_BYTES)

const lineageOf = ({ lineage = UNSTAMPED_LINEAGE }: BackupRecord): string => lineage

const dayOf = ({ elapsedMs = 0 }: BackupRecord): number => Math.floor(elapsedMs / DAY_MS)

/** Returns the references after another full backup. They are in the order of their age, and of their size. */
const referencesAfter = <B extends BackupRecord>(references: readonly B[], backup: B): readonly B[] => {
  // Before 0.24.0, an accepted backup had no mark of its own.
  if (backup.isAccepted === true || isFarSmaller(backup, references.at(-1) ?? backup)) return [backup]
  const larger = references.filter(
    (one) =>
      isComparable(backup, one) &&
      one.bytes > backup.bytes &&
      dayOf(backup) - dayOf(one) <= REFERENCE_DAYS &&
      !(backup.peak !== undefined && isFarSmaller(backup, one)),
  )
  return [...larger.filter((one, at) => at === 0 || dayOf(one) !== dayOf(larger[at - 1] ?? one)), backup]
}

type JudgedSizes<B> = {
  /** Without the suspicious backups, which are far smaller than a reference and not accepted. Newest first. */
  readonly full: readonly B[]
  /** What the next backup is compared with, largest first. The last one is the last full backup. */
  readonly references: readonly B[]
}

export const judgeSizes = <B extends BackupRecord>(history: readonly B[]): JudgedSizes<B> => {
  const full: B[] = []
  let references: readonly B[] = []
  for (const backup of history.toReversed()) {
    const before = full.at(-1)
    const isVouchedFor = before === undefined || backup.lineage === lineageOf(before)
    if (!isVouchedFor && references.some((one) => isFarSmaller(backup, one))) continue
    full.push(backup)
    references = referencesAfter(references, backup)
  }
  return { full: full.toReversed(), references }
}

/**
 * Returns the references that retention must keep for the loss to be noticed. The small changes of a volume
 * that is in use aren't worth an extra backup.
 */
export const referencesToKeep = <B extends BackupRecord>(references: readonly B[]): readonly B[] => {
  const bytes = references.at(-1)?.bytes ?? 0
  return references.filter((one) => bytes < 0.9 * one.bytes || one.bytes - bytes >= MIN_LOSS_BYTES)
}

/** Whether a volume is back at a size that it had before a peak, and isn't nearly empty. */
const isUsualSize = (backup: BackupRecord, peak: BackupRecord, full: readonly BackupRecord[]): boolean => {
  const isAlike = (one: BackupRecord): boolean =>
    one.isExtra !== true &&
    one.volume === backup.volume &&
    isComparable(backup, one) &&
    dayOf(backup) - dayOf(one) <= REFERENCE_DAYS &&
    Math.abs(one.bytes - backup.bytes) <= one.bytes / 5
  return (
    backup.bytes >= Math.max(MIN_LOSS_BYTES, peak.bytes / 100) &&
    full.slice(full.indexOf(peak) + 1).filter(isAlike).length >= USUAL_SIZE_BACKUPS
  )
}

/** Compares a new backup, which has its `elapsedMs`, with its history. */
export const sizeStampFor = (backup: BackupRecord, history: readonly BackupRecord[]): SizeStamp => {
  const { full, references } = judgeSizes(history)
  const [lastFull] = full
  if (lastFull === undefined) return { lineage: backup.snapshot }
  const { elapsedMs = 0 } = backup
  const lineage = lineageOf(lastFull)
  const peak = references.find((one) => isFarSmaller(backup, one))
  if (peak === undefined)
    return lastFull.peak !== undefined && elapsedMs < lastFull.peak.until
      ? { lineage, peak: lastFull.peak }
      : { lineage }
  if (isUsualSize(backup, peak, full))
    return { lineage, peak: { snapshot: peak.snapshot, until: elapsedMs + REFERENCE_DAYS * DAY_MS } }
  const isGradual = history[0] === lastFull ? !isFarSmaller(backup, lastFull) : history[0]?.isGradualLoss
  return isGradual === true ? { isGradualLoss: true } : {}
}

/**
 * Returns the backup from before a volume shrank, or undefined if its newest backup is full. After a sudden
 * loss that is the last full backup, and after a gradual loss the largest recent one.
 */
export const backupBeforeLoss = <B extends BackupRecord>(
  history: readonly B[],
  incomplete: ReadonlySet<string>,
): B | undefined => {
  const { full, references } = judgeSizes(history)
  if (full[0] === history[0]) return undefined
  const candidates = history[0]?.isGradualLoss === true ? [...references, ...full] : full
  return candidates.find(({ snapshot }) => !incomplete.has(snapshot)) ?? full[0]
}

/** Returns the newest backup as it is recorded once its size is accepted, or null if it isn't suspicious. */
export const withSizeAccepted = <B extends BackupRecord>(history: readonly B[]): B | null => {
  const [newest] = history
  const [lastFull] = judgeSizes(history).full
  if (newest === undefined || lastFull === undefined || newest === lastFull) return null
  return { ...newest, lineage: lineageOf(lastFull), isAccepted: true }
}
