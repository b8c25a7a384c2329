import { serializeSchedules } from '@drover/protocol'
import { readLastRunTimes } from '../../schedule/last-run-file.ts'
import { readSchedules } from '../../schedule/schedule-file.ts'
import type { FactReader } from './reader.ts'

/**
 * Reads the host's schedules and their last run times. A corrupt file is reported as no schedules, so that it
 * gets rewritten.
 */
export const readSchedule: FactReader<'schedule'> = async (host) => {
  const file = await readSchedules(host)
  if (file === null || file === 'damaged') return null
  const names = new Set(file.schedules.map(({ name }) => name))
  const fired = Object.entries(await readLastRunTimes(host)).filter(([name]) => names.has(name))
  return { text: serializeSchedules(file.schedules) ?? '', fired: Object.fromEntries(fired) }
}
