import { rmSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { crashAtJournalAppend, crashAtCommit, type FaultInjection } from '../run-story.ts'
import { COORDINATOR_NAME } from '../simulation.ts'
import { createSimDataDirTemplate } from '../site.ts'
import { runSimScenarioByName } from '../run-shard.ts'

/**
 * Reruns a simulated scenario, crashing each of `names` one point later each time, until the scenario ends
 * before any of them reaches its crash point. Hosts share a run, because a run for each takes three times as
 * long. Returns the failures, and the lowest number of crashes that any of them had.
 */
const crashAtEachPoint = async (
  scenario: { readonly template: string; readonly name: string },
  names: readonly string[],
  disturb: (left: number) => FaultInjection,
): Promise<{ readonly crashPoints: number; readonly failures: readonly string[] }> => {
  const failures: string[] = []
  const crashes: string[] = []
  for (let left = 1; ; left += 1) {
    const options = { ...scenario, disturb: disturb(left) }
    const { faults, pendingCrashes } = await runSimScenarioByName(options, 0)
    if (faults.length > 0) failures.push(`crash point ${String(left)}: ${faults.join('; ')}`)
    const crashed = names.filter((name) => !pendingCrashes.includes(name))
    if (crashed.length === 0) break
    crashes.push(...crashed)
  }
  const counts = names.map((name) => crashes.filter((one) => one === name).length)
  return { crashPoints: Math.min(...counts), failures }
}

/**
 * Each row has a scenario, its minimum number of crash points in a host's journal, and its minimum at
 * coordinator commits. Fewer would mean that the crash isn't being triggered.
 */
const STORIES = [
  ['one-to-three', 30, 120],
  ['sqlite-to-three', 30, 120],
  ['three-back', 10, 50],
  ['upgrade', 10, 30],
  ['rotate', 5, 20],
  ['adopt', 5, 20],
  ['one-replaced', 5, 20],
] as const

/** Defines the tests of one kind of crash. Each kind has its own test file, so that they can use all cores. */
export const describeEveryCrashPoint = (what: 'process' | 'power' | 'coordinator'): void => {
  const fixture = { template: '' }
  beforeAll(async () => {
    fixture.template = await createSimDataDirTemplate()
  })
  afterAll(() => rmSync(fixture.template, { recursive: true, force: true }))

  describe.each(STORIES)('crashes in scenario %s', (story, records, commits) => {
    const hosts = story === 'one-replaced' ? ['s1', 's4'] : ['s1', 's2', 's3', 'w1']
    const crash =
      what === 'coordinator'
        ? {
            names: [COORDINATOR_NAME],
            min: commits,
            at: crashAtCommit,
            when: 'the coordinator is killed before or after any database commit',
          }
        : {
            names: hosts,
            min: records,
            at: (left: number) => crashAtJournalAppend(hosts, { left, what }),
            when: `each host loses its ${what} before or after any journal write`,
          }

    it(`the cluster reaches its spec when ${crash.when}`, async () => {
      const { crashPoints, failures } = await crashAtEachPoint(
        { template: fixture.template, name: story },
        crash.names,
        crash.at,
      )
      expect(failures).toEqual([])
      expect(crashPoints).toBeGreaterThan(crash.min)
    })
  })
}
