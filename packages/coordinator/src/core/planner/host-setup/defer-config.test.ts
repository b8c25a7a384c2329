import type { HostFacts, PlannerInput } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedHostFacts, convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { plannedActions } from '@drover/test/kit/builders/round-summary.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { planRound } from '../plan-round.ts'

const ONE = hostIdOf('one')
const TWO = hostIdOf('two')
const hosts = ['one', 'two'].map((name, at) => buildHost({ name, ip: `10.0.0.${String(11 + at)}` }))
const roles = { servers: { names: ['one'] }, agents: { names: ['two'] } }
const specWith = (more: object): PlannerInput['spec'] => buildSpec({ ...roles, ...more })
const convergedOn = (spec: PlannerInput['spec']): PlannerInput =>
  convergedPlannerInput(buildPlannerInput({ hosts, spec }).input)
const changed = { ...convergedOn(specWith({})), spec: specWith({ options: { debug: true } }) }

const k3sOf = (id: typeof ONE, change: object): Partial<HostFacts> => {
  const { k3s } = convergedHostFacts(changed, id)
  return { k3s: k3s ? { ...k3s, ...change } : null }
}
const serverWritten = (current: boolean): PlannerInput =>
  withFacts(changed, {
    [ONE]: { config: convergedHostFacts(changed, ONE).config, ...k3sOf(ONE, { current }) },
  })
const ordersOf = (input: PlannerInput): PlannerInput['open'] =>
  planRound(input).actions.map((action) => ({ ...action, endedAt: null }))

it('an agent gets its settings only after the server has restarted with its own', () => {
  expect(plannedActions(changed)).toEqual(['k3s.config one'])
  expect(plannedActions({ ...changed, open: ordersOf(changed) })).toEqual([])
  expect(plannedActions(serverWritten(false))).toEqual(['k3s.start one'])
  expect(plannedActions(serverWritten(true))).toEqual(['k3s.config two'])
})

it("no host gets its settings while a server's start may still fail, or is being rolled back", () => {
  const open = ordersOf(serverWritten(false))
  expect(plannedActions({ ...serverWritten(true), open })).toEqual([])
  expect(plannedActions({ ...changed, open })).toEqual([])
})

it.each<[string, Partial<HostFacts>]>([
  ['whose k3s is down', k3sOf(TWO, { state: 'failed' })],
  ['whose k3s is stuck starting', k3sOf(TWO, { state: 'starting' })],
  ["whose token isn't pinned to the CA", { pinned: false }],
])('a host %s gets its settings at once', (_title, facts) =>
  expect(plannedActions(withFacts(changed, { [TWO]: facts }))).toContain('k3s.config two'),
)

it('an obsolete label that only the old config names is removed when that config is replaced', () => {
  const labelled = convergedOn(specWith({ servers: { names: ['one'], labels: { tier: 'web' } } }))
  const { actions } = planRound({ ...withFacts(labelled, { [ONE]: { given: [] } }), spec: changed.spec })
  expect(actions).toMatchObject([
    { kind: 'k3s.config', host: ONE },
    { kind: 'node.label', params: { member: ONE, gone: ['tier=web'] } },
  ])
})
