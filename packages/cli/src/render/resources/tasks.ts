import type { TaskResponse } from '@drover/protocol'
import { formatDuration } from '@drover/protocol/summary'
import type { ResourceListing } from '../text/list-output.ts'
import { formatAge, formatInterval } from '../text/units.ts'

const lastError = ({ lastError: error }: TaskResponse, now: number): string => {
  if (error === null) return '-'
  return `${formatDuration(now - error.at)} ago: ${error.cluster === null ? '' : `${error.cluster}: `}${error.message}`
}

/** Columns of `get tasks`. Ages are measured from `now` (ms). */
export const taskListing = (now: number): ResourceListing<TaskResponse> => ({
  name: ({ name }) => name,
  none: 'No background tasks are running.',
  columns: [
    ['NAME', ({ name }) => name],
    ['EVERY', ({ everyMs }) => formatInterval(everyMs)],
    ['STATE', ({ state, failures }) => (state !== 'held' && failures.length > 0 ? 'failing' : state)],
    ['LAST RUN', ({ lastRun }) => (lastRun === null ? 'not yet' : formatAge(now, lastRun.at))],
    ['LAST ERROR', (task) => lastError(task, now)],
  ],
  wide: [['DESCRIPTION', ({ summary }) => summary]],
})
