import { readFileSync } from 'node:fs'
import {
  AGENT_CAPABILITY,
  encodeCapabilityLevel,
  readCapabilityLevel,
  STEP_CAPABILITIES,
  type StepKind,
  STEPS,
} from '@drover/protocol'
import { expect, it } from 'vitest'
import { createHelloFactsReader } from '../../../packages/agent/src/resident/reporting/hello-facts.ts'
import { DEFAULT_HELLO_FACTS } from '../../kit/wire/identity.ts'
import { parameterPaths } from '../../kit/wire/parameter-paths.ts'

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

/** The capability level that STEP_CAPABILITIES requires for one parameter of a step. */
const minimumOf = (kind: StepKind, path: string): number => {
  const { min, required, optional } = STEP_CAPABILITIES[kind]
  const own = Object.entries({ ...required, ...optional }).filter(([name]) =>
    `${path.replace('=', '.')}.`.startsWith(`${name}.`),
  )
  return Math.max(min, ...own.map(([, capability]) => capability))
}

// The fixtures list the steps and parameters that each released agent accepts.
it.each([1, 2])(
  'STEP_CAPABILITIES allows exactly the step parameters that a released agent of level %i accepts',
  (level) => {
    const file = new URL(`../../fixtures/released/steps-of-capability-${String(level)}.json`, import.meta.url)
    const released = JSON.parse(readFileSync(file, 'utf8')) as Record<string, string>
    const accepted = Object.entries(released).flatMap(([kind, paths]) =>
      paths.split(' ').flatMap((path) => (path === '' ? [] : `${kind} ${path}`)),
    )
    const sent = (Object.keys(STEPS) as StepKind[]).flatMap((kind) =>
      parameterPaths(STEPS[kind].params).flatMap((path) =>
        minimumOf(kind, path) <= level ? `${kind} ${path}` : [],
      ),
    )
    expect(sent.toSorted()).toEqual(accepted.toSorted())
  },
)
