import process from 'node:process'
import { HostIdSchema, wallClockOf } from '@drover/protocol'
import { findDueJobs } from '../core/schedule/due.ts'
import { createRealHost } from '../host/real/real-host.ts'
import { readLastRunTimes, readSchedules } from '../schedule/schedule-file.ts'

/**
 * The `due HOST-ID` command: prints the scheduled jobs that are due now as one line of JSON. Exits with 1 if
 * the schedule file is corrupt.
 */
export const runDueJobsCommand = async (args: readonly string[]): Promise<number> => {
  if (args.length !== 1) throw new RangeError('usage: due HOST-ID')
  const host = createRealHost()
  const file = await readSchedules(host)
  if (file === 'damaged') return 1
  const { schedules, since } = file ?? { schedules: [], since: 0 }
  const found = findDueJobs({
    schedules,
    since,
    fired: await readLastRunTimes(host),
    now: Date.now(),
    host: HostIdSchema.parse(args[0]),
    clockOf: wallClockOf,
  })
  process.stdout.write(`${JSON.stringify(found)}\n`)
  return 0
}
