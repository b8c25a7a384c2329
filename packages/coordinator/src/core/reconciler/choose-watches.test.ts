import type { HostFacts, PlannerInput } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { planRound } from '../planner/plan-round.ts'
import { chooseWatches } from './choose-watches.ts'

const NOW = 1_000_000
const hosts = ['one', 'two', 'three', 'w1'].map((name, at) =>
  buildHost({ name, now: NOW, ip: `10.0.0.${11 + at}` }),
)
const spec = buildSpec({
  datastore: 'etcd',
  servers: { names: ['one', 'two', 'three'] },
  agents: { names: ['w1'] },
})
const healthy = convergedPlannerInput(buildPlannerInput({ now: NOW, hosts, spec }).input)
const changed = (name: string, facts: Partial<HostFacts>) => withFacts(healthy, { [hostIdOf(name)]: facts })

const watchesOf = (input: PlannerInput, ageMs = 0) => {
  const { waits } = planRound(input)
  const waiting = Object.fromEntries(waits.map(({ key }) => [key, NOW - ageMs]))
  const { everyMs, hosts: watches } = chooseWatches({ ...input, waiting }, waits)
  return {
    everyMs,
    hosts: [...watches].map(([id, names]) => `${input.view.hosts[id]?.name}: ${names.join(' ')}`),
  }
}

it.each([
  ['nothing', healthy, []],
  ["an agent's Node", changed('w1', { node: 'notReady' }), ['one: cluster']],
  ['a vote', changed('three', { etcd: 'learner' }), ['three: etcd']],
])('while a run waits for %s, the other hosts watch nothing', (_what, input, expected) => {
  expect(watchesOf(input).hosts).toEqual(expected)
})

it('a watch slows down after ten seconds, and ends after five minutes', () => {
  const input = changed('w1', { node: 'notReady' })
  expect([0, 10_000].map((ageMs) => watchesOf(input, ageMs).everyMs)).toEqual([250, 1000])
  expect(watchesOf(input, 300_000).hosts).toEqual([])
})

it("a SQLite cluster's only server watches the Nodes", () => {
  const small = buildSpec({ datastore: 'sqlite', servers: { names: ['one'] }, agents: { names: ['w1'] } })
  const input = convergedPlannerInput(buildPlannerInput({ now: NOW, hosts, spec: small }).input)
  expect(watchesOf(withFacts(input, { [hostIdOf('w1')]: { node: 'notReady' } })).hosts).toEqual([
    'one: cluster',
  ])
})
