import {
  Capability,
  ClusterClaimSchema,
  type SelfReportedFacts,
  type PlannerInput,
  formatMessage,
} from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { expect, it } from 'vitest'
import { planRound } from '../plan-round.ts'

const CLAIM = ClusterClaimSchema.parse({ cluster: 'home', incarnation: 1, seed: hostIdOf('one') })

const inputOf = (faults: Partial<NonNullable<SelfReportedFacts['config']>>): PlannerInput =>
  buildPlannerInput({
    hosts: [buildHost({ name: 'one', facts: { config: { text: '', overridden: {}, ...faults } } })],
  }).input

const warnings = (input: PlannerInput): readonly string[] =>
  planRound(input).findings.flatMap(({ level, said: message }) =>
    level === 'asks' ? [formatMessage(message)] : [],
  )

it('a host with repairable settings needs attention, and the plan repairs them first', () => {
  const input = inputOf({ repairable: ['kubelet-arg', 'max-pods'] })
  expect(planRound(input).actions[0]).toMatchObject({
    kind: 'k3s.repair-settings',
    params: { role: 'server', cluster: 'home', keys: ['kubelet-arg', 'max-pods'] },
  })
  expect(warnings(input)).toEqual([expect.stringContaining('wrong values for kubelet-arg, max-pods')])
})

it.each([
  [{ damaged: ['node-ip'] }, 'wrong values for node-ip'],
  [{ serviceOverrides: { ExecStart: '/etc/override.conf' } }, '/etc/override.conf sets ExecStart'],
])('the config problem %j produces a warning and no repair step', (faults, message) => {
  const input = inputOf(faults)
  expect(planRound(input).actions.map(({ kind }) => kind)).not.toContain('k3s.repair-settings')
  expect(warnings(input)).toEqual([expect.stringContaining(message)])
})

it('an adopted host needs attention until its Drover agent is new enough to check its settings', () => {
  const adoptedBy = (capability: number): PlannerInput => {
    const host = buildHost({ name: 'one', facts: { config: { text: '', overridden: {} }, claim: CLAIM } })
    const { input } = buildPlannerInput({ hosts: [{ ...host, capability }] })
    return { ...input, resolved: { ...input.resolved, adopts: [hostIdOf('one')] } }
  }
  expect(warnings(adoptedBy(Capability.adoption))).toEqual([
    expect.stringContaining('may have written settings'),
  ])
  expect(warnings(adoptedBy(Capability.exactAdoption))).toEqual([])
})
