import type { HostId, PlannerInput } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { removeUnstartedHosts } from './remove-unstarted-hosts.ts'

const names = ['one', 'two', 'three']
const ONE: HostId = hostIdOf('one')
const TWO: HostId = hostIdOf('two')
const ran = convergedPlannerInput(
  buildPlannerInput({
    hosts: names.map((name, index) => buildHost({ name, ip: `10.0.0.${String(11 + index)}` })),
    spec: buildSpec({ servers: { names } }),
  }).input,
)
const leaving: PlannerInput = { ...ran, resolved: { ...ran.resolved, leaving: [TWO] } }
const does = (input: PlannerInput): readonly string[] => {
  const result = removeUnstartedHosts.decide(input)
  return result.kind === 'act'
    ? result.actions.map(({ kind, host }) => `${kind} ${input.view.hosts[host]?.name ?? ''}`)
    : [result.kind]
}

it('uninstalls a host that leaves before k3s was started anywhere', () => {
  expect(does(withFacts(leaving, { [ONE]: { k3s: null }, [TWO]: { k3s: null } }))).toEqual([
    'k3s.uninstall two',
  ])
})

it("a host on which k3s has run isn't removed as never started, even after a restore", () => {
  expect(does(leaving)).toEqual(['done'])
  expect(does({ ...leaving, resolved: { ...leaving.resolved, incarnation: 2 } })).toEqual(['done'])
})
