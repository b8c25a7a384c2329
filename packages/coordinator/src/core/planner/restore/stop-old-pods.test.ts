import {
  type HostFacts,
  type HostId,
  type PlannerInput,
  Capability,
  CAPABILITY_FLOOR,
} from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildRequest } from '@drover/test/kit/builders/request.ts'
import { plannedActions } from '@drover/test/kit/builders/round-summary.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { buildPlan } from '../../reconciler/build-plan.ts'
import { planRound } from '../plan-round.ts'

const ONE = hostIdOf('one')
const TWO = hostIdOf('two')
const before = convergedPlannerInput(
  buildPlannerInput({
    hosts: [buildHost({ name: 'one', ip: '10.0.0.11' }), buildHost({ name: 'two', ip: '10.0.0.12' })],
    spec: buildSpec({ servers: { names: ['one'] }, agents: { names: ['two'] } }),
  }).input,
)
const raised = (incarnation: number): PlannerInput => ({
  ...before,
  resolved: { ...before.resolved, incarnation },
})
const requested: PlannerInput = { ...raised(2), requests: [buildRequest('restore', {})] }

const factsAt = (
  id: HostId,
  incarnation: number,
  state: 'active' | 'stopped' = 'active',
): Partial<HostFacts> => {
  const { claim, k3s } = before.view.hosts[id]?.own ?? expect.unreachable()
  return { claim: claim && { ...claim, incarnation }, k3s: k3s && { ...k3s, incarnation, state } }
}

const stepsOf = (input: PlannerInput): readonly string[] =>
  buildPlan(input).phases.flatMap(({ lines }) =>
    lines.map(
      ({ action }) =>
        `${action.kind}${'stopsPods' in action.params ? ' with pods' : ''} ${input.view.hosts[action.host]?.name ?? ''}`,
    ),
  )

it('an agent that fails to stop its pods no longer holds back the restored server', () => {
  const restored = withFacts(requested, { [ONE]: factsAt(ONE, 2, 'stopped') }, 'down')
  expect(plannedActions(restored)).toEqual(['k3s.stop-pods two'])
  const key = planRound(restored).actions[0]?.key ?? ''
  expect(
    plannedActions({ ...restored, tried: { [key]: { sent: 1, said: 'the policy denies it' } } }),
  ).toEqual(['k3s.stop-pods two', 'k3s.start one'])
})

it('a restore with older Drover agents is refused, instead of leaving their pods running', () => {
  const hosts = Object.entries(requested.view.hosts).map(
    ([id, host]) => [id, { ...host, capability: CAPABILITY_FLOOR - 1 }] as const,
  )
  const old = { ...requested, view: { ...requested.view, hosts: Object.fromEntries(hosts) } }
  expect(stepsOf(old)).toEqual(stepsOf(requested))
  expect(buildPlan(old).findings).toContainEqual(
    expect.objectContaining({ level: 'fatal', said: { code: 'finding.old-agents', args: { hosts: 'one' } } }),
  )
})

it('nothing restarts in a cluster that was restored long ago', () =>
  expect(stepsOf(withFacts(raised(2), { [ONE]: factsAt(ONE, 2), [TWO]: factsAt(TWO, 2) }))).toEqual([]))

it('nothing restarts when a restore is abandoned before its snapshot is in place', () =>
  expect(stepsOf(raised(2))).toEqual(['k3s.config one', 'k3s.config two']))

it.each([
  ['only a move', 2, 'k3s.config two'],
  ['a restore and then a move', 3, 'k3s.stop-pods two'],
])('an agent that has missed %s', (_missed, incarnation, step) => {
  const { resolved, ...input } = withFacts(raised(incarnation), { [ONE]: factsAt(ONE, incarnation) })
  const move = { servers: [ONE], log: { term: 1, index: 1 } }
  expect(
    plannedActions({ ...input, resolved: { ...resolved, move } }).filter((one) => one.endsWith('two')),
  ).toEqual([step])
})

it.each([
  [Capability.heldWork, 'note', 'finding.restore-holds'],
  [Capability.heldWork - 1, 'asks', 'finding.restore-repeats'],
])(
  'with an agent of capability %i, the plan says what becomes of unfinished Jobs',
  (capability, level, code) => {
    const hosts = Object.entries(requested.view.hosts).map(
      ([id, host]) => [id, { ...host, capability }] as const,
    )
    const { findings } = buildPlan({
      ...requested,
      view: { ...requested.view, hosts: Object.fromEntries(hosts) },
    })
    expect(findings.filter(({ said }) => /restore-(?:holds|repeats)/.test(said.code))).toMatchObject([
      { level, said: { code } },
    ])
  },
)
