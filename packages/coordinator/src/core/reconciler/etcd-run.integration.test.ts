import { advanceHarness } from '@drover/test/kit/planner-harness/advance.ts'
import {
  clusterNamed,
  hostNamed,
  type PlannerHarness,
  createPlannerHarness,
} from '@drover/test/kit/planner-harness/harness.ts'
import { SCENARIO_COMMANDS } from '@drover/test/kit/commands/index.ts'
import { seededRandom } from '@drover/test/kit/builders/random.ts'
import { describe, expect, it } from 'vitest'

const TICK_MS = 5_000

const runCommand = (state: PlannerHarness, line: string, body = ''): string => {
  const [name = '', ...words] = line.split(' ')
  return SCENARIO_COMMANDS.find((command) => command.name === name)?.run(state, { words, body }) ?? ''
}

const specOf = (names: readonly string[], debug: boolean): string =>
  `cluster: home\nk3s: { version: v1.36.2+k3s1 }\ndatastore: etcd\nservers: { names: [${names.join(', ')}], accept: { even: any number will do } }\nagents: { select: { role: worker } }\nnetwork: { node: 10.0.0.0/24 }\n${debug ? 'options: { debug: true }\n' : ''}`

const NAMES = ['one', 'two', 'three', 'four', 'five']

/** Asserts the invariants that must hold at every tick, whatever fails. */
const checkInvariants = (state: PlannerHarness): void => {
  const { open, resolved, run } = clusterNamed(state, undefined)
  const hosts = [...state.hosts.values()]
  expect(hosts.filter(({ facts }) => facts.etcd === 'learner').length).toBeLessThanOrEqual(1)
  const joined = new Set(hosts.filter(({ facts }) => facts.etcd === 'voter').map(({ id }) => id))
  const changes = open.filter(
    ({ change, class: stepClass, endedAt }) =>
      endedAt === null &&
      change !== null &&
      resolved?.roles[change] === 'server' &&
      !(stepClass === 'membership' && joined.has(change)),
  )
  expect(new Set(changes.map(({ change }) => change)).size).toBeLessThanOrEqual(1)
  expect(run?.state.kind).not.toBe('failed')
}

/** Randomly drops connections and fails steps. */
const injectFaults = (state: PlannerHarness, random: () => number): void => {
  for (const host of state.hosts.values()) if (random() < 0.06) host.online = !host.online
  const [name = 'two'] = NAMES.toSorted(() => random() - 0.5)
  if (random() < 0.05)
    state.failures.push({
      kind: random() < 0.5 ? 'k3s.start' : 'etcd.promote',
      host: name,
      code: 'step.tool',
      left: 1,
    })
}

const clearFaults = (state: PlannerHarness): void => {
  state.failures.length = 0
  for (const host of state.hosts.values()) host.online = true
}

/** Re-approves the run, as an operator would, until it is done. */
const finish = (state: PlannerHarness, spec: string): void => {
  for (let round = 0; round < 8 && clusterNamed(state, undefined).run?.state.kind !== 'done'; round += 1) {
    advanceHarness(state, 600_000)
    if (clusterNamed(state, undefined).run?.state.kind !== 'done') {
      runCommand(state, 'spec', spec)
      runCommand(state, 'approve home')
    }
  }
}

describe('an etcd run while hosts disconnect and steps fail', () => {
  it.each(Array.from({ length: 15 }, (_, seed) => seed))(
    'with random faults (seed %i), one server changes at a time and all servers end up voting',
    (seed) => {
      const random = seededRandom(seed + 3)
      const state = createPlannerHarness()
      const names = NAMES.slice(0, 1 + Math.floor(random() * NAMES.length))
      for (const name of [...NAMES, 'six role=worker']) runCommand(state, `host ${name}`)
      const specs = [specOf(names.slice(0, 1), false), specOf(names, false), specOf(names, true)]
      for (const spec of specs) {
        clearFaults(state)
        runCommand(state, 'spec', spec)
        expect(runCommand(state, 'approve home')).toBe('approved\n')
        for (let tick = 0; tick < 40; tick += 1) {
          injectFaults(state, random)
          advanceHarness(state, TICK_MS, true)
          checkInvariants(state)
        }
        clearFaults(state)
        finish(state, spec)
        expect(clusterNamed(state, undefined).run?.state.kind).toBe('done')
      }
      expect(names.map((name) => hostNamed(state, name).facts.etcd)).toEqual(names.map(() => 'voter'))
    },
  )
})
