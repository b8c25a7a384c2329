import type { ScheduledJobResponse } from '@drover/protocol'
import { formatDuration, formatUtcMinute } from '@drover/protocol/summary'
import type { ResourceListing } from '../text/list-output.ts'
import { formatAge } from '../text/units.ts'

const relativeTime = ({ state, planned, endedAt }: ScheduledJobResponse, now: number): string => {
  if (state === 'due') return `in ${formatDuration(planned - now)}`
  return endedAt === null ? '-' : formatAge(now, endedAt)
}

/** Columns of `get jobs`. Ages are measured from `now` (ms). */
export const scheduledJobListing = (now: number): ResourceListing<ScheduledJobResponse> => ({
  name: (job) => `${job.host}/${job.snapshot}`,
  none: 'No scheduled jobs yet: no server has a schedule.',
  columns: [
    ['PLANNED (UTC)', ({ planned }) => formatUtcMinute(planned)],
    ['CLUSTER', ({ cluster }) => cluster],
    ['HOST', ({ host }) => host],
    ['SCHEDULE', ({ schedule }) => schedule],
    ['OUTCOME', ({ state }) => state],
    ['WHEN', (job) => relativeTime(job, now)],
    ['SNAPSHOT', ({ snapshot, state }) => (state === 'done' ? snapshot : '-')],
    ['MESSAGE', ({ message }) => message ?? '-'],
  ],
  wide: [['TRIES', ({ attempts }) => String(attempts)]],
})
