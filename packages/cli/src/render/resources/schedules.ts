import type { ClusterResponse } from '@drover/protocol'
import { formatDuration } from '@drover/protocol/summary'
import { sanitizeText } from '../../sanitize-text.ts'
import { renderTable } from '../text/table.ts'

/** Renders the servers' schedules with their last and next run times. Empty if there are none. */
export const renderSchedules = (schedules: ClusterResponse['schedules'], now: number): string => {
  if (schedules.length === 0) return ''
  const rows = schedules.map(({ host, name, cron, timeZone, keep, offsetS, lastAt, nextAt }) => [
    host,
    name,
    `${cron} ${timeZone}${offsetS === 0 ? '' : ` + ${formatDuration(offsetS * 1000)}`}`,
    String(keep),
    lastAt === null ? 'not yet' : `${formatDuration(now - lastAt)} ago`,
    nextAt === null ? 'never' : `in ${formatDuration(nextAt + offsetS * 1000 - now)}`,
  ])
  return sanitizeText(
    `\nSchedules\n${renderTable(['HOST', 'SCHEDULE', 'WHEN', 'KEEPS', 'LAST', 'NEXT'], rows).replaceAll(/^(?=.)/gm, '  ')}`,
  )
}
