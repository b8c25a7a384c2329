// The backups of one claim form its history. No clock decides their order, or how long they are kept.
import type { Ms, Time } from '@drover/protocol'
import type { BackupMode } from '@drover/protocol/volumes'

/** What a backup's record says about its place in the history. Records from before 0.17.0 have none of it. */
export type HistoryStamp = {
  /** The coordinator's epoch, which rises with each start, takeover and restore. */
  readonly epoch?: number
  readonly counter?: number
  /** The age of the history. A jump of the clock adds at most a day. */
  readonly elapsedMs?: Ms
  /**
   * Shared by backups whose size was compared with the previous backup's, and found plausible or accepted.
   * Backups without a shared lineage are compared when the history is read, because a copy can send back
   * older backups at any time.
   */
  readonly lineage?: string
}

export type BackupRecord = HistoryStamp & {
  readonly snapshot: string
  /** When it began, by the coordinator's clock. */
  readonly at: Time
  readonly claimUid: string
  readonly volume: string
  readonly mode: BackupMode
  readonly bytes: number
}

const HOUR_MS = 3_600_000
const MAX_GAP_MS = 24 * HOUR_MS
/** Small volumes often halve, as when a log is rotated. */
const MIN_LOSS_BYTES = 1_048_576
const UNSTAMPED_LINEAGE = 'unstamped'

export const newestFirst = <B extends BackupRecord>(backups: readonly B[]): readonly B[] =>
  backups.toSorted(
    (a, b) => (b.epoch ?? -1) - (a.epoch ?? -1) || (b.counter ?? 0) - (a.counter ?? 0) || b.at - a.at,
  )

const isFarSmaller = ({ bytes, mode }: BackupRecord, before: BackupRecord): boolean => {
  // A dump's size says nothing about the size of the files.
  if ((mode === 'dump') !== (before.mode === 'dump')) return bytes === 0 && before.bytes > 0
  return bytes < before.bytes / 10 || (bytes < before.bytes / 2 && before.bytes - bytes >= MIN_LOSS_BYTES)
}

const lineageOf = ({ lineage = UNSTAMPED_LINEAGE }: BackupRecord): string => lineage

/** Leaves out the suspicious backups: those that are far smaller than the last full one, and not accepted. */
export const fullBackupsOf = <B extends BackupRecord>(history: readonly B[]): readonly B[] => {
  const full: B[] = []
  for (const backup of history.toReversed()) {
    const before = full.at(-1)
    if (before === undefined || backup.lineage === lineageOf(before) || !isFarSmaller(backup, before))
      full.push(backup)
  }
  return full.toReversed()
}

/** Returns the stamp that makes a backup the newest of a history. */
export const stampFor = (
  backup: BackupRecord,
  history: readonly BackupRecord[],
  epoch: number,
): HistoryStamp => {
  const highest = (field: 'epoch' | 'counter' | 'elapsedMs'): number =>
    history.reduce((max, one) => Math.max(max, one[field] ?? 0), 0)
  const gapMs = Math.min(MAX_GAP_MS, Math.max(0, backup.at - (history[0]?.at ?? backup.at)))
  const order = {
    epoch: Math.max(epoch, highest('epoch')),
    counter: highest('counter') + 1,
    elapsedMs: highest('elapsedMs') + gapMs,
  }
  const [lastFull] = fullBackupsOf(history)
  if (lastFull === undefined) return { ...order, lineage: backup.snapshot }
  return isFarSmaller(backup, lastFull) ? order : { ...order, lineage: lineageOf(lastFull) }
}

/** Returns the newest backup as it is recorded once its size is accepted, or null if it isn't suspicious. */
export const withSizeAccepted = <B extends BackupRecord>(history: readonly B[]): B | null => {
  const [newest] = history
  const [lastFull] = fullBackupsOf(history)
  if (newest === undefined || lastFull === undefined || newest === lastFull) return null
  return { ...newest, lineage: lineageOf(lastFull) }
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

/**
 * Returns when a claim's next backup is due, or null if its schedule has no further time. If the newest
 * backup is dated in the future, a new backup is due now and becomes the newest. If the newest backup is
 * incomplete, the next is due within an hour.
 */
export const dueTimeOf = <B extends BackupRecord>(
  history: readonly B[],
  { mode, volume, now, nextTimeAfter, incomplete }: Schedule<B>,
): Time | null => {
  const [newest] = history
  if (newest?.mode !== mode || newest.at > now) return now
  // A restore has replaced the volume that shrank. Back up the new volume now, because that ends the alert.
  if (newest.volume !== volume && fullBackupsOf(history)[0] !== newest) return now
  const next = nextTimeAfter(newest)
  return incomplete.has(newest.snapshot) ? Math.min(next ?? Infinity, newest.at + HOUR_MS) : next
}
