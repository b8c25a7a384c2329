import { type HostFacts, type PlannerInput, formatMessage } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedHostFacts, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { chooseNodeAddress } from '../addresses/choose-address.ts'
import { hostConfig } from '../desired-state/host-config.ts'
import { planRound } from '../plan-round.ts'

const ONE = hostIdOf('one')
const spec = buildSpec({ agents: undefined, network: { node: '10.0.0.0/24' } })
const measured = {
  defaultInterface: null,
  addresses: [{ iface: 'lan0', ip: '10.0.0.11', prefix: 24, dynamic: false }],
}
const { input } = buildPlannerInput({
  hosts: [buildHost({ name: 'one', measured, facts: { route: 'none' } })],
  spec,
})
const stopped: Partial<HostFacts> = {
  ...convergedHostFacts(input, ONE),
  k3s: { role: 'server', state: 'stopped', wasActive: false, current: false, incarnation: 1 },
  node: 'absent',
}
const kinds = (of: PlannerInput, facts: Partial<HostFacts>): readonly string[] =>
  planRound(withFacts(of, { [ONE]: facts })).actions.map(({ kind }) => kind)

describe('ensureDefaultRoute', () => {
  it('adds a missing default route after the binary install and before k3s starts', () => {
    expect(kinds(input, {})).toEqual(['binary.install'])
    expect(kinds(input, { binary: stopped.binary ?? null })).toEqual(['k3s.config', 'route.keep'])
    const lacking = withFacts(input, { [ONE]: { ...stopped, route: 'none' } })
    const plan = planRound(lacking)
    expect(plan.actions.map(({ kind, params }) => ({ kind, params }))).toEqual([
      { kind: 'route.keep', params: { services: '10.43.0.0/16', iface: 'lan0' } },
    ])
    expect(plan.waits.map(({ reason }) => formatMessage(reason))).toEqual(['still missing: a default route'])
    expect(plan.findings).toEqual([])
  })

  it.each(['ours', 'real'] as const)('accepts an existing default route (%s)', (route) =>
    expect(kinds(input, { ...stopped, route })).toEqual(['k3s.start']),
  )

  it('adds no route for an IPv6 cluster', () => {
    const six = {
      ...input,
      spec: { ...input.spec, network: { ...input.spec.network, pods: 'fd02::/48', services: 'fd03::/112' } },
    }
    expect(kinds(six, { ...stopped, route: 'none' })).not.toContain('route.keep')
  })

  it("sets k3s's addresses and interface explicitly, so they don't depend on the route", () => {
    expect(hostConfig(input, ONE)).toMatchObject({
      'node-ip': '10.0.0.11',
      'flannel-iface': 'lan0',
      'advertise-address': '10.0.0.11',
    })
  })

  it("never uses the address of Drover's own route as a node address", () => {
    const dummyAddress = { iface: 'drover-route', ip: '203.0.113.254', prefix: 31, dynamic: false }
    const host = buildHost({
      name: 'one',
      measured: { defaultInterface: 'drover-route', addresses: [dummyAddress] },
    })
    for (const network of [undefined, 'drover-route', '203.0.113.0/24'])
      expect(chooseNodeAddress(host, { network, family: 4 })).toBeNull()
  })
})
