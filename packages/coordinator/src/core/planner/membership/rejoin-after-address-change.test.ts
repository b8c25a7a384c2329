import type { HostView, PlannerInput } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { previousEtcdAddressOf } from '../cluster-state/host-state.ts'
import { rejoinAfterAddressChange } from './rejoin-after-address-change.ts'

const SERVERS = ['one', 'two', 'three']
const TWO = hostIdOf('two')
const THREE = hostIdOf('three')
const hosts = SERVERS.map((name, index) => buildHost({ name, ip: `10.0.0.${String(11 + index)}` }))
const converged = convergedPlannerInput(
  buildPlannerInput({ hosts, spec: buildSpec({ servers: { names: SERVERS } }) }).input,
)

it.each([
  [true, 'etcd.leave'],
  [false, 'etcd.remove'],
])('a moved server without data and with wasActive %s is due for %s', (wasActive, kind) => {
  const { k3s } = converged.view.hosts[THREE]?.own ?? {}
  const input = withFacts(converged, {
    [TWO]: { snapshots: { 'before-move-10-0-0-13-1': { cluster: 'home' } } },
    [THREE]: { k3s: { ...k3s, state: 'stopped', datastore: null, wasActive } },
  } as never)
  const node = { ...input.resolved.node, [THREE]: { ...input.resolved.node[THREE], ip: '10.0.0.63' } }
  const moved = { ...input, resolved: { ...input.resolved, node } } as PlannerInput
  expect(rejoinAfterAddressChange.decide(moved)).toMatchObject({ actions: [{ kind }] })
})

it('a server that has left etcd keeps its old address in its config while nobody reports the member list', () => {
  const three = converged.view.hosts[THREE] as HostView
  const k3s = { ...three.own.k3s, state: 'stopped', datastore: null, wasActive: false }
  const node = { ...converged.resolved.node, [THREE]: { ...converged.resolved.node[THREE], ip: '10.0.0.63' } }
  const input = { ...converged, resolved: { ...converged.resolved, node } } as PlannerInput
  const addresses = [{}, { listed: 'voter' }, { listed: 'none' }].map((external) =>
    previousEtcdAddressOf(input, { ...three, id: THREE, own: { ...three.own, k3s }, external } as never),
  )
  expect(addresses).toEqual(['10.0.0.13', '10.0.0.13', null])
})
