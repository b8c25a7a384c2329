import type { NotificationChannelResponse } from '@drover/protocol'
import { formatDuration } from '@drover/protocol/summary'
import type { ResourceListing } from '../text/list-output.ts'

/** Columns of `get channels`. Ages are measured from `now` (ms). */
export const notificationChannelListing = (now: number): ResourceListing<NotificationChannelResponse> => ({
  name: ({ name }) => name,
  none: 'No notification channels. Add one with: drover notify add NAME --to URL',
  columns: [
    ['NAME', ({ name }) => name],
    ['FORMAT', ({ form }) => form],
    ['TO', ({ at }) => at],
    ['CLUSTER', ({ cluster }) => cluster ?? 'all'],
    ['QUIET', ({ quiet, timeZone }) => (quiet === null ? '-' : `${quiet} ${timeZone}`)],
    [
      'LAST ALERT',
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
