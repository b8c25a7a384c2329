import type { EventRow } from '../../queries/events.ts'
import type { ResourceListing } from '../text/list-output.ts'
import { formatAge, formatUtcSecond } from '../text/units.ts'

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
