import type { AuditEntry } from '@drover/protocol'
import { formatAuditAction } from '@drover/protocol/summary'
import type { ResourceListing } from '../text/list-output.ts'
import { formatAge, formatUtcSecond } from '../text/units.ts'
import type { EventRow } from '../../queries/audit.ts'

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

/** Columns of `get events`. */
export const eventListing = (now: number): ResourceListing<EventRow> => ({
  name: ({ id }) => id,
  none: 'No events.',
  columns: [
    ['WHEN', ({ at }) => formatAge(now, at)],
    ['CLUSTER', ({ cluster }) => cluster ?? '-'],
    ['MESSAGE', ({ text }) => text],
  ],
  wide: [['TIME', ({ at }) => formatUtcSecond(at)]],
})
