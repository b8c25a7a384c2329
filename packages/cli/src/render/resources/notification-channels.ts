import type { NotificationChannelResponse } from '@drover/protocol'
import type { ResourceListing } from '../text/list-output.ts'
import { formatAge } from '../text/units.ts'

const lastAlertText = ({ sentAt, failure }: NotificationChannelResponse, now: number): string => {
  if (failure !== null) return `FAILED: ${failure}`
  return sentAt === null ? '-' : formatAge(now, sentAt)
}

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
    ['LAST ALERT', (channel) => lastAlertText(channel, now)],
  ],
})
