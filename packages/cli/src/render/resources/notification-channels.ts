import type { NotificationChannelResponse } from '@drover/protocol'
import { formatDuration } from '@drover/protocol/summary'
import type { Listing } from '../text/list-output.ts'

/** Columns of `get receivers`, the list of notification channels. Ages are measured from `now` (ms). */
export const notificationChannelListing = (now: number): Listing<NotificationChannelResponse> => ({
  name: ({ name }) => name,
  none: 'No receivers. Add one with: drover notify add NAME --to URL',
  columns: [
    ['NAME', ({ name }) => name],
    ['FORM', ({ form }) => form],
    ['AT', ({ at }) => at],
    ['CLUSTER', ({ cluster }) => cluster ?? 'all'],
    ['QUIET', ({ quiet, timeZone }) => (quiet === null ? '-' : `${quiet} ${timeZone}`)],
    [
      'LAST MESSAGE',
      ({ sentAt, failure }) =>
        failure === null
          ? sentAt === null
            ? '-'
            : `${formatDuration(now - sentAt)} ago`
          : `FAILED: ${failure}`,
    ],
  ],
  wide: [],
})
