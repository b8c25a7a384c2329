import { canonicalJson } from './json.ts'
import type { AuditEntry } from './resources/audit.ts'
import { textDigest } from './text/text-digest.ts'

/**
 * How long audit log entries are kept. The newest entry older than this is kept too, as proof that nothing
 * more recent was deleted.
 */
export const AUDIT_RETENTION_DAYS = 365

/** Hashes an audit entry. Each entry includes its predecessor's hash, which chains it to all earlier entries. */
export const hashAuditEntry = (entry: Omit<AuditEntry, 'digest'>): string => textDigest(canonicalJson(entry))

/**
 * Checks an audit entry against its predecessor, or on its own if `last` is null. Returns the problem, or
 * null if the chain is intact.
 */
export const findAuditChainBreak = (
  last: AuditEntry | null,
  { digest, ...entry }: AuditEntry,
): string | null => {
  const { seq, before } = entry
  if (hashAuditEntry(entry) !== digest) return `line ${String(seq)} has been changed`
  if (last === null) return null
  if (seq !== last.seq + 1) return `line ${String(last.seq)} is followed by line ${String(seq)}`
  return before === last.digest
    ? null
    : `line ${String(last.seq)} isn't the one that line ${String(seq)} followed`
}
