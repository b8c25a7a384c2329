import { canonicalJson } from './json.ts'
import type { AuditEntry } from './resources/audit.ts'
import { textDigest } from './text/text-digest.ts'

/** For how long lines of the audit log are kept; the newest one from before stays too, to show that. */
export const AUDIT_DAYS = 365

/** What ties a line to all before it. */
export const auditDigest = (entry: Omit<AuditEntry, 'digest'>): string => textDigest(canonicalJson(entry))

/** What is wrong with a line that follows another (null: with the line alone); null where nothing is. */
export const findBreak = (last: AuditEntry | null, { digest, ...entry }: AuditEntry): string | null => {
  const { seq, before } = entry
  if (auditDigest(entry) !== digest) return `line ${String(seq)} has been changed`
  if (last === null) return null
  if (seq !== last.seq + 1) return `line ${String(last.seq)} is followed by line ${String(seq)}`
  return before === last.digest
    ? null
    : `line ${String(last.seq)} isn't the one that line ${String(seq)} followed`
}
