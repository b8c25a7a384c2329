import { type HostView, formatMessage } from '@drover/protocol'
import { BARE_HOST_FACTS, buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { codeAndArgs } from '@drover/test/kit/code-and-args.ts'
import { describe, expect, it } from 'vitest'
import type { ResolveResult } from './resolve-config.ts'

const worker = { role: 'worker' }
const one = buildHost({ name: 'one' })
const two = buildHost({ name: 'two', ip: '10.0.0.12', labels: worker })

const findingsOf = ({ findings }: ResolveResult): readonly string[] =>
  findings.map(({ level, said: text }) => `${level} ${formatMessage(text)}`)
const codesOf = ({ findings }: ResolveResult): readonly string[] =>
  findings.map(({ level, said }) => `${level} ${codeAndArgs(said)}`)
const rolesOf = ({ resolved }: ResolveResult, names: readonly string[]): readonly (string | undefined)[] =>
  names.map((name) => resolved.roles[hostIdOf(name)])

describe('node addresses', () => {
  const multi = buildHost({
    name: 'one',
    measured: {
      defaultInterface: 'wan0',
      addresses: [
        { iface: 'lo', ip: '127.0.0.1', prefix: 8, dynamic: false },
        { iface: 'wan0', ip: '203.0.113.9', prefix: 24, dynamic: true },
        { iface: 'wan0', ip: 'fe80::1', prefix: 64, dynamic: false },
        { iface: 'lan0', ip: '10.0.0.21', prefix: 24, dynamic: true },
        { iface: 'lan0', ip: '10.0.0.20', prefix: 24, dynamic: false },
        { iface: 'cni0', ip: '10.0.0.1', prefix: 24, dynamic: false },
        { iface: 'lan0', ip: 'fd00::20', prefix: 64, dynamic: false },
      ],
    },
  })
  const nodeOf = (network: object): unknown =>
    buildPlannerInput({ hosts: [multi], spec: buildSpec({ network }) }).resolved.node[hostIdOf('one')]

  it("the node address is picked from the spec's network, preferring static over DHCP", () =>
    expect(nodeOf({ node: '10.0.0.0/24' })).toEqual({ ip: '10.0.0.20', iface: 'lan0' }))
  it('the node address is picked from the interface that network.node names', () =>
    expect(nodeOf({ node: 'lan0' })).toEqual({ ip: '10.0.0.20', iface: 'lan0' }))
  it("picks the address on the default route's interface by default", () =>
    expect(nodeOf({})).toEqual({ ip: '203.0.113.9', iface: 'wan0' }))
  it('the reason given for a node address quotes the default route it was chosen by', () => {
    const seen = buildHost({
      name: 'one',
      measured: { defaultEvidence: 'default via 10.0.0.1 dev eth0 proto dhcp' },
    })
    const { why } = buildPlannerInput({ hosts: [seen], spec: buildSpec({ network: {} }) }).resolved
    expect(why.map(codeAndArgs)).toContain(
      'address.default evidence=default via 10.0.0.1 dev eth0 proto dhcp host=one iface=eth0 ip=10.0.0.11',
    )
  })
  it('the node address has the same IP family as the pod CIDR', () => {
    expect(nodeOf({ node: 'lan0', pods: 'fd02::/48', services: 'fd03::/112' })).toEqual({
      ip: 'fd00::20',
      iface: 'lan0',
    })
  })

  it('a host with no address in the node network gets a fatal finding', () => {
    const away = buildPlannerInput({
      hosts: [multi],
      spec: buildSpec({ network: { node: '192.168.0.0/24' } }),
    })
    expect(codesOf(away)).toEqual([
      'fatal finding.no-address has=10.0.0.20 on lan0, fd00::20 on lan0, 10.0.0.21 on lan0, 203.0.113.9 on wan0 host=one network=192.168.0.0/24',
      expect.stringMatching(/^asks finding.public-ports /),
    ])
    const routeless = buildPlannerInput({
      hosts: [buildHost({ name: 'one', measured: { defaultInterface: null } })],
      spec: buildSpec({ network: {} }),
    })
    expect(codesOf(routeless)).toEqual([
      'fatal finding.no-address has=10.0.0.11 on eth0 host=one network=the network of its default route (it has none: set network.node)',
    ])
  })

  it('reports a fatal finding for a named host without an inventory', () => {
    const { measured: _measured, ...withoutInventory } = one
    expect(findingsOf(buildPlannerInput({ hosts: [withoutInventory] }))).toEqual([
      "fatal one hasn't sent a recent inventory, so it isn't in this plan",
    ])
  })
})

describe('an existing cluster', () => {
  const first = buildPlannerInput({ hosts: [one, two] }).resolved
  const claim = { cluster: 'home', incarnation: 1, seed: hostIdOf('one') } as never
  const k3s = { role: 'server', state: 'active', wasActive: true, current: true, incarnation: 1 } as const
  const member = (name: string, ip: string, patch: object = {}): HostView =>
    buildHost({
      name,
      ip,
      labels: name === 'one' ? {} : worker,
      facts: { claim, k3s: { ...k3s, role: name === 'one' ? 'server' : 'agent' } },
      ...patch,
    })

  it('keeps roles, first server and addresses regardless of new measurements', () => {
    const better = buildHost({ name: 'zzz', ip: '10.0.0.30', measured: { memoryMb: 999_999 } })
    const moved = [
      member('one', '10.0.0.99', { measured: { memoryMb: 100, addresses: [] } }),
      member('two', '10.0.0.98'),
      better,
    ]
    const result = buildPlannerInput({
      hosts: moved,
      spec: buildSpec({ servers: { count: 1 } }),
      previous: first,
    })
    expect(result.resolved.roles).toEqual(first.roles)
    expect(result.resolved.node).toEqual(first.node)
    expect(result.resolved.seed).toBe(first.seed)
    expect(result.resolved.why).toEqual(first.why)
    expect(result.findings).toEqual([])
  })

  it('adds new hosts that match the spec', () => {
    const three = buildHost({ name: 'three', ip: '10.0.0.13', labels: worker })
    const result = buildPlannerInput({
      hosts: [member('one', '10.0.0.11'), member('two', '10.0.0.12'), three],
      previous: first,
    })
    expect(rolesOf(result, ['one', 'two', 'three'])).toEqual(['server', 'agent', 'agent'])
  })

  it('a member dropped from the spec gets a warning, or a fatal finding if the host is unknown', () => {
    const spec = buildSpec({ agents: { names: ['x'] } })
    const result = buildPlannerInput({
      hosts: [
        member('one', '10.0.0.11'),
        member('two', '10.0.0.12'),
        buildHost({ name: 'x', ip: '10.0.0.14' }),
      ],
      spec,
      previous: first,
    })
    expect(codesOf(result)).toEqual(['asks finding.leaves cluster=home host=two'])
    expect([rolesOf(result, ['one', 'two', 'x']), result.resolved.leaving]).toEqual([
      ['server', 'agent', 'agent'],
      [hostIdOf('two')],
    ])
    const gone = buildPlannerInput({ hosts: [member('one', '10.0.0.11')], previous: first })
    expect(codesOf(gone)[0]).toBe(`fatal finding.leaves cluster=home host=${hostIdOf('two')}`)
  })

  it('rejects moving to another node network', () => {
    const hosts = [member('one', '10.0.0.11'), member('two', '10.0.0.12')]
    expect(
      codesOf(
        buildPlannerInput({
          hosts,
          spec: buildSpec({ network: { node: '192.168.0.0/24' } }),
          previous: first,
        }),
      ),
    ).toEqual([
      'fatal finding.immutable field=network.node was=10.0.0.11',
      'fatal finding.immutable field=network.node was=10.0.0.12',
    ])
  })

  it('chooses roles again if nothing has been installed yet', () => {
    const better = buildHost({ name: 'best', ip: '10.0.0.30', measured: { memoryMb: 999_999 } })
    const result = buildPlannerInput({
      hosts: [one, two, better],
      spec: buildSpec({ servers: { names: ['best'] } }),
      previous: first,
    })
    expect(rolesOf(result, ['one', 'two', 'best'])).toEqual([undefined, 'agent', 'server'])
    expect(result.resolved.seed).toBe(hostIdOf('best'))
  })

  it('keeps a reinstalled first server if another host has run in the cluster', () => {
    const result = buildPlannerInput({
      hosts: [buildHost({ name: 'one', facts: BARE_HOST_FACTS }), member('two', '10.0.0.12')],
      previous: first,
    })
    expect(result.resolved.seed).toBe(hostIdOf('one'))
    expect(result.resolved.node[hostIdOf('one')]).toEqual(first.node[hostIdOf('one')])
  })
})
