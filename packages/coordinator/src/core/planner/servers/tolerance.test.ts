import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { settledInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { buildInput } from '@drover/test/kit/builders/plan-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import type { PlanInput } from '@drover/protocol'
import { expect, it } from 'vitest'
import { votelessOf } from './tolerance.ts'

const NAMES = ['one', 'two', 'three']
const whole = settledInput(
  buildInput({
    hosts: NAMES.map((name, index) => buildHost({ name, ip: `10.0.0.${String(11 + index)}` })),
    spec: buildSpec({ servers: { names: NAMES } }),
  }).input,
)

const withDown = (...names: readonly string[]): PlanInput =>
  withFacts(whole, Object.fromEntries(names.map((name) => [hostIdOf(name), { etcd: 'unhealthy' }])))

it('lists non-voting servers only while the others have quorum', () => {
  expect([...votelessOf(whole)]).toEqual([])
  expect([...votelessOf(withDown('two'))]).toEqual([hostIdOf('two')])
  expect([...votelessOf(withDown('one', 'two'))]).toEqual([])
})
