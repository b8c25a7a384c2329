import { convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { type SelfReportedFacts, type PlannerInput, formatMessage } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { expect, it } from 'vitest'
import { planRound } from '../plan-round.ts'
import { buildPlan } from '../../reconciler/build-plan.ts'

const inputOf = (faults: Partial<NonNullable<SelfReportedFacts['config']>>): PlannerInput =>
  buildPlannerInput({
    hosts: [buildHost({ name: 'one', facts: { config: { text: '', overridden: {}, ...faults } } })],
  }).input

const warnings = (input: PlannerInput): readonly string[] =>
  planRound(input).findings.flatMap(({ level, said: message }) =>
    level === 'asks' ? [formatMessage(message)] : [],
  )

it.each([
  [{ repairable: ['kubelet-arg'], damaged: ['node-ip'] }, 'wrong values for kubelet-arg, node-ip'],
  [{ damaged: ['node-ip'] }, 'wrong values for node-ip'],
  [{ serviceOverrides: { ExecStart: '/etc/override.conf' } }, '/etc/override.conf sets ExecStart'],
])('the config problem %j produces a warning', (faults, message) => {
  expect(warnings(inputOf(faults))).toEqual([expect.stringContaining(message)])
})

it.each([
  [['kubelet-arg'], ['finding.settings-damaged']],
  [['node-ip'], []],
])('with the damaged keys %j, a restart of k3s has the errors %j', (damaged, codes) => {
  const converged = convergedPlannerInput(buildPlannerInput({ hosts: [buildHost({ name: 'one' })] }).input)
  const id = hostIdOf('one')
  const { config, k3s } = converged.view.hosts[id].own
  const outdated = withFacts(converged, {
    [id]: { config: { ...config, damaged }, k3s: { ...k3s, current: false } },
  })
  const { findings } = buildPlan(outdated)
  expect(findings.filter(({ level }) => level === 'fatal').map(({ said }) => said.code)).toEqual(codes)
})
