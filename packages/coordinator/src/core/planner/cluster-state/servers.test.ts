import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import type { PlannerInput } from '@drover/protocol'
import { expect, it } from 'vitest'
import { nonVotersOf } from './servers.ts'

const NAMES = ['one', 'two', 'three']
const converged = convergedPlannerInput(
  buildPlannerInput({
    hosts: NAMES.map((name, index) => buildHost({ name, ip: `10.0.0.${String(11 + index)}` })),
    spec: buildSpec({ servers: { names: NAMES } }),
  }).input,
)

const withDown = (...names: readonly string[]): PlannerInput =>
  withFacts(converged, Object.fromEntries(names.map((name) => [hostIdOf(name), { etcd: 'unhealthy' }])))

it('nonVotersOf lists the non-voting servers, or none once quorum is lost', () => {
  expect([...nonVotersOf(converged)]).toEqual([])
  expect([...nonVotersOf(withDown('two'))]).toEqual([hostIdOf('two')])
  expect([...nonVotersOf(withDown('one', 'two'))]).toEqual([])
})
