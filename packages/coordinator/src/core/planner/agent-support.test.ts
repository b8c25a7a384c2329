import { type Action, remedyFor, formatMessage, createMessage } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withAgentCapability, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { planRound } from './plan-round.ts'
import { checkAgentCapabilities } from './agent-support.ts'

const ONE = hostIdOf('one')
const spec = buildSpec({ servers: { names: ['one'] } })
const input = convergedPlannerInput(buildPlannerInput({ hosts: [buildHost({ name: 'one' })], spec }).input)

it('reports a fatal finding with update instructions when an agent is too old for a step', () => {
  const cordoned = {
    ...withFacts(input, { [ONE]: { drained: true, node: 'cordoned' } }),
    isIdle: true,
  } as const
  expect(planRound(cordoned).findings).toEqual([])
  const { findings } = planRound(withAgentCapability(cordoned, ONE, 1))
  expect(
    findings.map(({ level, said: message, on }) => [level, formatMessage(message), remedyFor(message), on]),
  ).toEqual([
    [
      'fatal',
      'the Drover agent on one is too old for the step node.uncordon',
      'to update it, run drover join-command, then run the command that it prints on one; k3s keeps running',
      [ONE],
    ],
  ])
})

it.each([
  ['node.drain', {}, 0],
  ['node.drain', { force: true }, 1],
  ['firewall.stage', { ruleset: {} }, 0],
  ['firewall.stage', { ruleset: { outside: ['eth0'] } }, 1],
  ['k3s.start', { certificates: 1 }, 0],
])(
  'step %s with params %j yields %i too-old findings on a Drover agent of capability level 1',
  (kind, params, count) => {
    const action = { kind, params, host: ONE, why: createMessage('why.label') } as Action
    expect(checkAgentCapabilities(withAgentCapability(input, ONE, 1), [action])).toHaveLength(count)
    expect(checkAgentCapabilities(withAgentCapability(input, ONE, 2), [action])).toEqual([])
  },
)
