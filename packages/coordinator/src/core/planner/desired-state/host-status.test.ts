import type { PlannerInput, Role } from '@drover/protocol'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { minorOf } from '../cluster-state/host-state.ts'
import { membersOf } from '../cluster-state/members.ts'
import { hasDesiredBinary } from './host-status.ts'

const converged = convergedPlannerInput(
  buildPlannerInput({
    hosts: ['server', 'agent'].map((name, index) => buildHost({ name, ip: `10.0.0.${String(11 + index)}` })),
    spec: buildSpec({ servers: { names: ['server'] }, agents: { names: ['agent'] } }),
  }).input,
)

it.each<[Role, number, 'keeps' | 'replaces']>([
  ['agent', -1, 'keeps'],
  ['agent', 0, 'keeps'],
  ['agent', 1, 'replaces'],
  ['server', 1, 'keeps'],
])('during upkeep, a k3s %s whose minor version is off by %i %s its binary', (role, offset, expected) => {
  const id = hostIdOf(role)
  const version = `v1.${String(minorOf(converged.spec.k3s.version) + offset)}.99+k3s1`
  const input = withFacts(converged, { [id]: { binary: { version, sha256: 'f'.repeat(64) } } })
  const isKept = (one: PlannerInput) => membersOf(one, role).map((member) => hasDesiredBinary(one, member))
  expect(isKept(input)).toEqual([false])
  expect(isKept({ ...input, upkeepHosts: new Set([id]) })).toEqual([expected === 'keeps'])
})
