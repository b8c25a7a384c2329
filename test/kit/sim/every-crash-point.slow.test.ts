import { rmSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { crashAtJournalAppend, crashAtCommit, type FaultInjection } from './run-story.ts'
import { createSimDataDirTemplate } from './site.ts'
import { runSimScenarioByName } from './run-shard.ts'

const fixture = { template: '' }
beforeAll(async () => {
  fixture.template = await createSimDataDirTemplate()
})
afterAll(() => rmSync(fixture.template, { recursive: true, force: true }))

/**
 * Reruns a simulated scenario, crashing one point later each time, until the scenario ends before reaching
 * the crash point.
 */
const crashAtEachPoint = async (
  name: string,
  disturb: (left: number) => FaultInjection,
): Promise<{ readonly places: number; readonly wrong: readonly string[] }> => {
  const failures: string[] = []
  for (let left = 1; ; left += 1) {
    const options = { template: fixture.template, name, disturb: disturb(left) }
    const { faults, hasCrashed } = await runSimScenarioByName(options, 0)
    if (faults.length > 0) failures.push(`place ${String(left)}: ${faults.join('; ')}`)
    if (!hasCrashed) return { places: left - 1, wrong: failures }
  }
}

/**
 * Each row has a scenario, its minimum number of crash points in a host's journal, and its minimum at
 * coordinator commits. Fewer would mean that the crash isn't being triggered.
 */
describe.each([
  ['one-to-three', 30, 120],
  ['sqlite-to-three', 30, 120],
  ['three-back', 10, 50],
  ['upgrade', 10, 30],
  ['rotate', 5, 20],
  ['adopt', 5, 20],
  ['one-replaced', 5, 20],
] as const)('crashes in scenario %s', (story, records, commits) => {
  const hosts = (story === 'one-replaced' ? ['s1', 's4'] : ['s1', 's2', 's3', 'w1']).flatMap((name) => [
    [name, 'process'] as const,
    [name, 'power'] as const,
  ])
  it.each(hosts)(
    'the cluster reaches its spec when host %s loses its %s before or after any journal write',
    async (name, what) => {
      const { places: crashPoints, wrong: failures } = await crashAtEachPoint(story, (left) =>
        crashAtJournalAppend(name, { left, what }),
      )
      expect(failures).toEqual([])
      expect(crashPoints).toBeGreaterThan(records)
    },
  )

  it('the cluster reaches its spec when the coordinator is killed before or after any database commit', async () => {
    const { places: crashPoints, wrong: failures } = await crashAtEachPoint(story, crashAtCommit)
    expect(failures).toEqual([])
    expect(crashPoints).toBeGreaterThan(commits)
  })
})
