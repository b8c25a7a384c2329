import {
  AGENT_CAPABILITY,
  encodeCapabilityLevel,
  readCapabilityLevel,
  type StepKind,
  STEPS,
  Capability,
  CAPABILITY_FLOOR,
  paramsForAgent,
  requiredCapability,
} from '@drover/protocol'
import { expect, it } from 'vitest'
import { STEP_CAPABILITIES } from '../../../packages/protocol/src/steps/step-capabilities.ts'
import { createHelloFactsReader } from '../../../packages/agent/src/resident/reporting/hello-facts.ts'
import { DEFAULT_HELLO_FACTS } from '../../kit/wire/identity.ts'
import { stubStepCapability } from '../../kit/wire/step-capability.ts'

it.each([
  [undefined, 1],
  [['order', 'audit.keep'], 2],
  [['order', encodeCapabilityLevel(3)], 3],
  [[encodeCapabilityLevel(145), 'order'], 145],
  [['capability.0', 'capability.x', 'capability.1e9'], 2],
])('a handshake whose feature list is %j gives the Drover agent capability level %i', (takes, capability) =>
  expect(readCapabilityLevel({ takes })).toBe(capability),
)

it('the Drover agent reports its capability level using only handshake fields that old releases accept', async () => {
  const hello = await createHelloFactsReader({
    version: 'test',
    bundle: '/nonexistent',
    policy: '/nonexistent',
    boot: { bootId: DEFAULT_HELLO_FACTS.bootId, count: 1 },
    journalHead: async () => DEFAULT_HELLO_FACTS.journalHead,
    maxEpochSeen: async () => 0,
  })()
  expect(readCapabilityLevel(hello)).toBe(AGENT_CAPABILITY)
  expect(Object.keys(hello).toSorted()).toEqual([...Object.keys(DEFAULT_HELLO_FACTS), 'takes'].toSorted())
})

it('no feature, step or parameter names a level at or below the floor', () => {
  const levels = Object.values(STEP_CAPABILITIES).flatMap(({ min, required = {}, optional = {} }) =>
    [min ?? [], Object.values(required), Object.values(optional)].flat(),
  )
  expect(
    [...Object.values<number>(Capability), ...levels].filter((level) => level <= CAPABILITY_FLOOR),
  ).toEqual([])
})

it('only the steps that update a Drover agent need less than the floor', () => {
  const kinds = Object.keys(STEPS) as StepKind[]
  expect(
    kinds.filter((kind) => requiredCapability({ kind, params: {} }) < CAPABILITY_FLOOR).toSorted(),
  ).toEqual(['agent.rekey', 'agent.update'])
})

it('an optional parameter is left out for a Drover agent that predates it', () => {
  stubStepCapability('k3s.uninstall', { optional: { keptSnapshots: CAPABILITY_FLOOR + 1 } })
  const step = { kind: 'k3s.uninstall', params: { keptSnapshots: [] } } as const
  expect([CAPABILITY_FLOOR, CAPABILITY_FLOOR + 1].map((level) => paramsForAgent(step, level))).toEqual([
    {},
    step.params,
  ])
})
