import type { Cluster } from '@drover/protocol'
import { span } from '@drover/protocol/say'
import { cleanText } from '../clean-text.ts'
import { table } from './table.ts'

/** Renders the servers' schedules with their last and next run times. Empty if there are none. */
export const schedulesText = (schedules: Cluster['schedules'], now: number): string => {
  if (schedules.length === 0) return ''
  const rows = schedules.map(({ host, name, cron, timeZone, keep, offsetS, lastAt, nextAt }) => [
    host,
    name,
    `${cron} ${timeZone}${offsetS === 0 ? '' : ` + ${span(offsetS * 1000)}`}`,
    String(keep),
    lastAt === null ? 'not yet' : `${span(now - lastAt)} ago`,
    nextAt === null ? 'never' : `in ${span(nextAt + offsetS * 1000 - now)}`,
  ])
  return cleanText(
    `\nSchedules\n${table(['HOST', 'SCHEDULE', 'WHEN', 'KEEPS', 'LAST', 'NEXT'], rows).replaceAll(/^(?=.)/gm, '  ')}`,
  )
}
