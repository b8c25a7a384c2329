// Chooses the backups that a restore takes unless others are named.
import { DAY_MS } from '@drover/protocol'
import type { BackupRecord } from './backup-record.ts'
import { consistentBackupBefore } from './consistency.ts'
import { backupBeforeLoss } from './shrinking.ts'

/** A consistent backup is worth this much loss. Beyond that, the plan only offers it. */
const MAX_CONSISTENT_LEAD_MS = 2 * DAY_MS

/** Returns one claim's newest backup, unless that lacks data, has shrunk or is inconsistent. */
export const defaultBackupOf = <B extends BackupRecord>(
  history: readonly B[],
  incomplete: ReadonlySet<string>,
): B | undefined => {
  const complete = history.filter(({ snapshot }) => !incomplete.has(snapshot))
  const full = backupBeforeLoss(history, incomplete)
  const newest = full !== undefined && complete.includes(full) ? full : complete[0]
  const consistent = consistentBackupBefore(newest, complete)
  return newest && consistent && newest.at - consistent.at <= MAX_CONSISTENT_LEAD_MS ? consistent : newest
}

/** Takes the histories by claim. The claims of a set get the newest set that is good for all of them. */
export const defaultBackupsOf = <B extends BackupRecord>(
  histories: ReadonlyMap<string, readonly B[]>,
  incomplete: ReadonlySet<string>,
): ReadonlyMap<string, B | undefined> => {
  const choicesOf = (history: readonly B[]): readonly B[] => {
    const best = defaultBackupOf(history, incomplete)
    const rest = best === undefined ? [] : history.slice(history.indexOf(best))
    return rest.filter(({ snapshot }) => !incomplete.has(snapshot))
  }
  const choices = new Map([...histories].map(([name, history]) => [name, choicesOf(history)]))
  const isWhole = ({ set }: B): boolean =>
    set?.claims
      .map((name) => choices.get(name) ?? [])
      .every((own) => own.length === 0 || own.some((one) => one.set?.id === set.id)) === true
  return new Map(
    [...choices].map(([name, own]) => [name, own[0]?.set ? (own.find(isWhole) ?? own[0]) : own[0]]),
  )
}
