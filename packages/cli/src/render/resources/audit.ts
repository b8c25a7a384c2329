import type { AuditEntry } from '@drover/protocol'
import { formatAuditAction } from '@drover/protocol/summary'
import type { ResourceListing } from '../text/list-output.ts'
import { formatUtcSecond } from '../text/units.ts'

const outcomeOf = ({ outcome, why }: AuditEntry): string => {
  if (outcome === 'asked') return 'no outcome yet'
  return why === null ? outcome : `${outcome}: ${why}`
}

/** Columns of `get audit`. */
export const AUDIT_LISTING: ResourceListing<AuditEntry> = {
  name: ({ seq }) => String(seq),
  none: 'No audit entries in that period. To look further back: drover get audit --since 30d',
  columns: [
    ['WHEN', ({ at }) => formatUtcSecond(at)],
    ['WHO', ({ who }) => who],
    ['FROM', ({ from, via }) => `${from}${via === 'page' ? ' (web page)' : ''}`],
    ['WHAT', formatAuditAction],
    ['OUTCOME', outcomeOf],
  ],
  wide: [
    ['CLUSTER', ({ cluster }) => cluster ?? '-'],
    ['TOKEN', ({ token }) => token],
    ['PLAN HASH', ({ hash }) => hash ?? '-'],
  ],
}
