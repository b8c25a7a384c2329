import {
  type Action,
  remedyFor,
  formatMessage,
  createMessage,
  CAPABILITY_FLOOR,
  type HostId,
} from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withAgentCapability, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { stubStepCapability } from '@drover/test/kit/wire/step-capability.ts'
import { expect, it } from 'vitest'
import { planRound } from './plan-round.ts'
import { checkAgentCapabilities } from './agent-support.ts'

const ONE = hostIdOf('one')
const spec = buildSpec({ servers: { names: ['one'] } })
const input = convergedPlannerInput(buildPlannerInput({ hosts: [buildHost({ name: 'one' })], spec }).input)

it('reports a fatal finding with update instructions when an agent is below the floor', () => {
  const cordoned = {
    ...withFacts(input, { [ONE]: { drained: true, node: 'cordoned' } }),
    isIdle: true,
  } as const
  expect(planRound(cordoned).findings).toEqual([])
  const { findings } = planRound(withAgentCapability(cordoned, ONE, CAPABILITY_FLOOR - 1))
  expect(
    findings.map(({ level, said: message, on }) => [level, formatMessage(message), remedyFor(message), on]),
  ).toEqual([
    [
      'fatal',
      expect.stringContaining('the Drover agent on one is older than 0.41.0'),
      'run drover upgrade agents; k3s keeps running',
      [ONE],
    ],
  ])
})

const actionOf = (kind: string, params: object, host = ONE): Action =>
  ({ kind, params, host, why: createMessage('why.label') }) as Action

it('an agent at the floor is refused only what was added above it', () => {
  stubStepCapability('k3s.start', { required: { keepsBinary: CAPABILITY_FLOOR + 1 } })
  const atFloor = withAgentCapability(input, ONE, CAPABILITY_FLOOR)
  const newer = [actionOf('k3s.start', { keepsBinary: true })]
  expect(checkAgentCapabilities(atFloor, [actionOf('k3s.start', { certificates: 1 })])).toEqual([])
  expect(checkAgentCapabilities(atFloor, newer)).toMatchObject([{ said: { code: 'finding.agent-too-old' } }])
  expect(checkAgentCapabilities(withAgentCapability(input, ONE, CAPABILITY_FLOOR + 1), newer)).toEqual([])
})

it("an old server holds up every host's actions, and an old k3s agent only its own", () => {
  const two = hostIdOf('two')
  const pair = convergedPlannerInput(
    buildPlannerInput({
      hosts: [buildHost({ name: 'one' }), buildHost({ name: 'two', ip: '10.0.0.12' })],
      spec: buildSpec({ servers: { names: ['one'] }, agents: { names: ['two'] } }),
    }).input,
  )
  const blockers = (old: HostId, target: HostId) =>
    checkAgentCapabilities(withAgentCapability(pair, old, CAPABILITY_FLOOR - 1), [
      actionOf('sysctl.set', {}, target),
    ]).flatMap(({ on }) => on)
  expect([blockers(ONE, two), blockers(two, two), blockers(two, ONE)]).toEqual([[ONE], [two], []])
})
