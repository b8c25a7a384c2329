import { readFileSync, utimesSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import { openDatabase } from '../packages/coordinator/src/app/startup/open-database.ts'
import { createCoordinatorBackupTask } from '../packages/coordinator/src/backups/tasks/coordinator-backup-task.ts'
import { startFrequentBackups } from '../test/kit/model/frequent-backups.ts'
import type { ModelSite } from '../test/kit/model/site.ts'
import { DAY, HOUR, MINUTE } from '../test/kit/model/specs.ts'
import { type BenchRow, formatMegabytes } from './row.ts'

const DAYS = 90
const VISITS = 3
const SAMPLE_MS = 2 * HOUR
const ROUND_MS = 15 * MINUTE
const MIN_OWN_BACKUPS_A_DAY = 4

const readWrittenBytes = (): number =>
  Number(/^wchar: (\d+)/m.exec(readFileSync('/proc/self/io', 'utf8'))?.[1])

const SIZES_QUERY = `select
  (select page_count * page_size from pragma_page_count, pragma_page_size) as file,
  (select total(length(bytes) + length(action_key) + length(state)) from orders where ended_at is not null)
    + (select total(length(said)) from event) as history`

const readSizes = ({ coordinator }: ModelSite): { file: number; history: number } => {
  using database = new DatabaseSync(coordinator.context.dataDir.database, { readOnly: true })
  return database.prepare(SIZES_QUERY).get() as { file: number; history: number }
}

/**
 * Runs the coordinator's own backup after each tick, which the simulation doesn't. Returns the times of its
 * copies.
 */
const startOwnBackups = (site: ModelSite): number[] => {
  const { context } = site.coordinator
  const times: number[] = []
  const task = createCoordinatorBackupTask(async (file) => {
    await using opened = await openDatabase(context.dataDir, { now: site.now })
    await opened.backup(file)
    utimesSync(file, context.wallTime() / 1000, context.wallTime() / 1000)
    times.push(site.now)
  })
  site.afterTick = async () => {
    if ('run' in task) await task.run(context, new AbortController().signal)
  }
  return times
}

/** Returns the database's size after `DAYS`, and a day's writes then, in MB. */
const measureClaims = async (count: number): Promise<{ size: number; writes: number }> => {
  await using claims = await startFrequentBackups(count)
  const { site, backUpAfter } = claims
  const ownBackups = startOwnBackups(site)
  const nextRound = (): Promise<void> => backUpAfter(ROUND_MS - (site.now % ROUND_MS))
  for (let visit = 0; visit < VISITS; visit += 1) await backUpAfter((DAYS * DAY) / VISITS)
  // What the jumps in time have left to do stays out of the sample.
  for (let round = 0; round < 2; round += 1) await nextRound()
  const before = { ...readSizes(site), written: readWrittenBytes(), at: site.now }
  for (let round = 0; round < SAMPLE_MS / ROUND_MS; round += 1) await nextRound()
  const written = readWrittenBytes() - before.written
  const { file, history } = readSizes(site)
  const samplesADay = DAY / (site.now - before.at)
  const size = file + Math.max(0, history - before.history) * samplesADay * DAYS
  const ownBackupsADay = Math.max(
    MIN_OWN_BACKUPS_A_DAY,
    ownBackups.filter((at) => at > before.at).length * samplesADay,
  )
  // Each of the coordinator's backups writes the database twice.
  return { size: size / 1e6, writes: (written * samplesADay + 2 * size * ownBackupsADay) / 1e6 }
}

/** Measures what the backups of 3 and of 30 databases cost the coordinator's disk, besides their data. */
export const measureBookkeeping = async (): Promise<readonly BenchRow[]> => {
  const few = await measureClaims(3)
  const many = await measureClaims(30)
  const k3s = 'none: simulated hosts'
  return [
    {
      name: `the coordinator's writes in a day with 30 databases; ${formatMegabytes(few.writes)} with 3`,
      value: formatMegabytes(many.writes),
      limit: '1,500 MB',
      k3s,
    },
    {
      name: `its database after ${String(DAYS)} days; ${formatMegabytes(few.size)} with 3`,
      value: formatMegabytes(many.size),
      ratio: (many.size / few.size).toFixed(2),
      limit: '2 times',
      k3s,
    },
  ]
}
