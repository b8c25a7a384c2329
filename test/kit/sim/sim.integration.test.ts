import { rmSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import {
  powerCutAfter,
  crashAtJournalAppend,
  crashAtCommit,
  RANDOM_FAULTS,
  partitionFromCoordinator,
  RANDOM_FAULTS_WITH_LOST_HOST,
  type FaultInjection,
  type SimScenarioResult,
  runSimScenario,
} from './run-story.ts'
import { createSimDataDirTemplate } from './site.ts'
import { SIM_SCENARIOS } from './stories.ts'

vi.setConfig({ testTimeout: 300_000 }) // The timeout above is generous: a scenario takes about a second, but much longer on a busy machine.

const fixture = { template: '' }
beforeAll(async () => {
  fixture.template = await createSimDataDirTemplate()
})
afterAll(() => rmSync(fixture.template, { recursive: true, force: true }))

const runNamed = async (name: string, seed: number, disturb?: FaultInjection): Promise<SimScenarioResult> => {
  const story = SIM_SCENARIOS[name]
  if (story === undefined) throw new Error(`no story ${name}`)
  return runSimScenario({
    template: fixture.template,
    story,
    seed,
    ...(disturb === undefined ? {} : { disturb }),
  })
}

/** Returns the command that replays a scenario, which is shown when a test fails. */
const replayCommand = (name: string, seed: number): string =>
  `replay with: node test/kit/sim/main.ts ${name} ${String(seed)}`

it('a fault-free bring-up repeats for its seed, needs no operator, and stays within its budgets', async () => {
  const one = await runNamed('three', 3)
  const two = await runNamed('three', 3)
  expect([one.faults, one.asked]).toEqual([[], []])
  expect(one.trace).toEqual(two.trace)
  const calls = Object.entries(one.calls)
  const count = (pattern: RegExp) =>
    calls.reduce((sum, [name, times]) => sum + (pattern.test(name) ? times : 0), 0)
  const used = {
    rounds: count(/^planner\.round/),
    reports: count(/^agent\.report/),
    processes: count(/^(?:units\.|tools\.(?:read|change|runVersion)|kube\.kubectl)/),
    hashedFiles: count(/^files\.sha256/),
    fileCalls: count(/^files\./),
  }
  const budgets = { processes: 130, hashedFiles: 62, fileCalls: 2_300, rounds: 50, reports: 60 }
  expect(Object.entries(used).filter(([name, times]) => times === 0 || times > budgets[name])).toEqual([])
})

describe('random faults', () => {
  const seeds = [
    ['one-to-three', 1] as [string, number],
    ['sqlite-to-three', 1] as [string, number],
    ['five-to-three', 30] as [string, number],
    ['three', 47] as [string, number],
    ['three-back', 1] as [string, number],
    ['one-replaced', 16] as [string, number],
    // With this seed, the coordinator starts while a server's response is in transit.
    ['upgrade', 324] as [string, number],
    ['rotate', 1] as [string, number],
    ['adopt', 2] as [string, number],
    ['swap', 1] as [string, number],
    // With this seed, the worker is partitioned before it has reported its inventory.
    ['one', 20] as [string, number],
  ]
  it.each(seeds)(
    'in simulated scenario %s, the cluster reaches its spec despite random faults (seed %i)',
    async (name, seed) => {
      const { faults } = await runNamed(name, seed, RANDOM_FAULTS)
      expect({ faults, again: replayCommand(name, seed) }).toEqual({
        faults: [],
        again: replayCommand(name, seed),
      })
    },
  )
})

describe('crashes during a run', () => {
  it.each([
    ['s1', 'process', 33],
    ['s2', 'process', 25],
    ['s1', 'power', 30],
    ['s2', 'power', 24],
    ['w1', 'power', 26],
  ] as const)(
    'the cluster reaches its spec when host %s loses its %s at journal crash point %i',
    async (name, what, left) => {
      const { faults, pendingCrashes } = await runNamed(
        'three-and-one',
        0,
        crashAtJournalAppend([name], { left, what }),
      )
      expect({ faults, pendingCrashes }).toEqual({ faults: [], pendingCrashes: [] })
    },
  )

  it.each(['initialise', 'move', 'add', 'promote'] as const)(
    'the cluster reaches its spec when a server loses power just after the etcd "%s" event',
    async (what) => {
      const { faults } = await runNamed(
        what === 'initialise' ? 'one-to-three' : 'sqlite-to-three',
        0,
        powerCutAfter(what, 100),
      )
      expect(faults).toEqual([])
    },
  )

  it.each([30, 80])(
    'the cluster reaches its spec when the coordinator is killed at commit crash point %i',
    async (left) => {
      const { faults, pendingCrashes } = await runNamed('three-and-one', 0, crashAtCommit(left))
      expect({ faults, pendingCrashes }).toEqual({ faults: [], pendingCrashes: [] })
    },
  )
})

describe('a permanently lost host', () => {
  it.each([
    ['one', 1],
    // With this seed, another agent's start times out just as its Node appears, and then its token changes.
    ['three', 19],
    // With this seed, a server is lost before it is adopted.
    ['adopt', 30],
  ] as const)(
    "a permanently lost host harms no other host and doesn't block deletion (scenario %s, seed %i)",
    async (name, seed) => {
      const { faults } = await runNamed(name, seed, RANDOM_FAULTS_WITH_LOST_HOST)
      expect({ faults, again: `${replayCommand(name, seed)} gone` }).toEqual({
        faults: [],
        again: `${replayCommand(name, seed)} gone`,
      })
    },
  )

  it('backups continue after a host is permanently lost in the middle of an upload', async () => {
    const { faults, trace } = await runNamed('rotate', 0, powerCutAfter('upload', 100, true))
    expect(faults).toEqual([])
    expect(trace.join('\n')).toMatch(/never comes back[^]*has uploaded a snapshot/)
  })

  it('a server that is permanently lost as an etcd learner is removed, and the next server joins', async () => {
    const { faults, trace, asked } = await runNamed('three-and-one', 0, powerCutAfter('add', 100, true))
    expect(faults).toEqual([])
    const [, removed, votes] = /s2 is removed([^]*)etcd: (s3 votes)/.exec(trace.join('\n')) ?? []
    expect([removed?.includes('s3 is added as a learner'), votes]).toEqual([true, 's3 votes'])
    // Drover removes the learner within three minutes. k3s itself would take five.
    expect(Number(/([\d.]+) +etcd: s2 is removed/.exec(trace.join('\n'))?.[1])).toBeLessThan(180)
    expect(asked).toEqual([expect.stringContaining('became unreachable')])
  })
})

describe('restore from a snapshot', () => {
  it('a restore never runs old and restored data at once, even if two servers lose the coordinator', async () => {
    const { faults, asked, seconds } = await runNamed(
      'three-back',
      0,
      partitionFromCoordinator(['s1', 's3'], 240_000),
    )
    expect([faults, asked]).toEqual([[], []])
    expect(seconds).toBeGreaterThan(240)
  })
})
