import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { expect, it } from 'vitest'
import { nextIncarnationOf } from './host-state.ts'

const ONE = hostIdOf('one')
const input = convergedPlannerInput(
  buildPlannerInput({ hosts: [buildHost({ name: 'one', ip: '10.0.0.11' })] }).input,
)

it.each([
  { reported: 1, next: 2 },
  { reported: 3, next: 4 },
  { reported: Number.MAX_SAFE_INTEGER, next: 2 },
])('a restore gets incarnation $next if a member reports $reported', ({ reported, next }) => {
  const claim = { cluster: 'home', incarnation: reported, seed: ONE }
  expect(nextIncarnationOf(withFacts(input, { [ONE]: { claim } }))).toBe(next)
})
