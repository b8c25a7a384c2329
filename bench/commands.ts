import { join } from 'node:path'
import { ensureSharedReleaseBuild } from '../test/lab/drover/release.ts'
import type { Site } from '../test/lab/drover/site.ts'
import { measureOnHealthyCluster } from './on-site.ts'
import { type BenchRow, median } from './row.ts'

const RUNS = 15

const measure = async ({ lab, adminDir }: Site): Promise<readonly BenchRow[]> => {
  const release = await ensureSharedReleaseBuild(join(adminDir, 'out'))
  const env = { HOME: adminDir, DROVER_PROFILE: join(adminDir, 'profile.json'), TIMEFORMAT: '%3U %3S' }
  const cpuMsOf = async (command: string): Promise<number> => {
    const { code, stderr } = await lab.admin.exec(
      ['bash', '-c', `time "$0"/${command} >/dev/null 2>&1`, release],
      { env },
    )
    if (code !== 0) throw new Error(`${command} failed with exit code ${String(code)}`)
    return stderr.split(' ').reduce((sum, seconds) => sum + 1000 * Number(seconds), 0)
  }
  const times = new Map(
    ['node -e 0', 'drover --help', 'drover status'].map((command) => [command, [] as number[]]),
  )
  for (let run = 0; run < RUNS; run += 1) for (const [command, all] of times) all.push(await cpuMsOf(command))
  const empty = median(times.get('node -e 0') ?? [])
  return [...times].map(([command, all]) => ({
    name: `CPU time of ${command}`,
    value: `${median(all).toFixed(0)} ms`,
    ratio: (median(all) / empty).toFixed(1),
    limit: '8',
  }))
}

/** Measures commands as a user runs them, through the launcher, in turns with an empty Node. */
export const measureCommands = (): Promise<readonly BenchRow[]> =>
  measureOnHealthyCluster('commands', 'pair', measure)
