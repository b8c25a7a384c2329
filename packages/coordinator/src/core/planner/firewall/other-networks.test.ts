import type { ClusterSpecSchema, HostId, PlannerInput, ResolvedConfig, Ruleset } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { fatalFindings } from '@drover/test/kit/builders/round-summary.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import type * as z from 'zod'
import { rulesetAllows } from '@drover/protocol/firewall'
import { filteredInterfaces } from './resolve-firewall.ts'
import { desiredFirewall } from './ruleset.ts'

const ONE = hostIdOf('one')
const TWO = hostIdOf('two')
const address = (iface: string, ip: string) => ({ iface, ip, prefix: 24, dynamic: false })
const hosts = ['one', 'two'].map((name, at) => {
  const host = buildHost({
    name,
    ip: `10.0.0.1${String(at + 1)}`,
    labels: at === 0 ? {} : { role: 'worker' },
  })
  if (host.measured === undefined) throw new Error('not measured')
  const { value } = host.measured
  const addresses = [...value.addresses, address('eth1', `203.0.113.1${String(at + 1)}`)]
  return { ...host, measured: { ...host.measured, value: { ...value, addresses } } }
})
const admins = ['198.51.100.0/24']

const inputWith = (patch: Partial<z.input<typeof ClusterSpecSchema>> = {}, on = hosts): PlannerInput =>
  buildPlannerInput({ hosts: on, spec: buildSpec({ firewall: { admins }, ...patch }) }).input

const withAgentNode = (input: PlannerInput, more: Partial<ResolvedConfig['node'][HostId]>): PlannerInput => {
  const node = { ...input.resolved.node, [TWO]: { ip: '10.0.0.12', iface: 'eth0', ...more } }
  return { ...input, resolved: { ...input.resolved, node } }
}

const rulesOf = (input: PlannerInput): Ruleset => {
  const desired = desiredFirewall(input, ONE)
  if (desired === null) throw new Error('no rules')
  return desired.ruleset
}

it.each([
  { cni: 'cilium', tcp: [4240, 4244], udp: [6081, 8472, 51_871], protocols: ['esp'] },
  { cni: 'calico', tcp: [179, 5473], udp: [4789, 51_820], protocols: ['ipip'] },
  { cni: 'other', tcp: [], udp: [], protocols: undefined },
] as const)('opens the ports of the CNI $cni to nodes only', ({ cni, tcp, udp, protocols }) => {
  const ruleset = rulesOf(inputWith({ network: { flannel: 'none', cni } }))
  const open = (from: string, proto: 'tcp' | 'udp'): readonly number[] =>
    [179, 4240, 4244, 4789, 5473, 6081, 8472, 51_820, 51_871].filter((port) =>
      rulesetAllows(ruleset, { from, proto, port }),
    )
  expect([open('10.0.0.12', 'tcp'), open('10.0.0.12', 'udp'), open('192.0.2.1', 'udp')]).toEqual([
    tcp,
    udp,
    [],
  ])
  expect([ruleset.routed, ruleset.protocols]).toEqual([['10.42.0.0/16'], protocols])
})

it("doesn't filter a CNI's tunnels", () => {
  const names = ['vxlan.calico', 'wireguard.cali', 'tunl0', 'cilium_host']
  const addresses = names.map((name) => address(name, '10.42.0.1'))
  expect(filteredInterfaces({ addresses }, 'eth0')).toEqual(['eth0'])
})

it("admits a member's second and external addresses, and closes both families' ranges", () => {
  const input = withAgentNode(inputWith(), { secondIp: 'fd0a::12', externalIps: ['192.0.2.12'] })
  const network = { pods: '10.42.0.0/16,fd00:42::/56', services: '10.43.0.0/16,fd00:43::/112' }
  expect(rulesOf({ ...input, spec: { ...input.spec, network } })).toMatchObject({
    nodes: ['10.0.0.11', '10.0.0.12', '192.0.2.12', 'fd0a::12'],
    servers: ['10.0.0.11'],
    overlay: ['10.42.0.0/15', 'fd00:42::/56', 'fd00:43::/112'],
  })
})

it('admits members on the external network only if flannel needs that', () => {
  const network = { node: '10.0.0.0/24', external: '203.0.113.0/24' }
  const options = { 'flannel-external-ip': true }
  const accessWith = (patch: Parameters<typeof inputWith>[0]) => {
    const { outside, nodes } = rulesOf(inputWith({ network, ...patch }))
    return [outside, nodes.includes('203.0.113.11')]
  }
  expect(accessWith({})).toEqual([['eth1'], false])
  expect(accessWith({ options })).toEqual([['eth1'], false])
  const own = { two: { options: { 'node-external-ip': '203.0.113.12' } } }
  expect(accessWith({ options, nodes: own })).toEqual([undefined, true])
  expect(
    accessWith({
      options,
      nodes: own,
      network: { ...network, flannel: 'wireguard-native' },
      firewall: { admins, expose: [{ ports: [51_820], proto: 'udp', to: 'anyone' }] },
    }),
  ).toEqual([['eth1'], false])
})

it("refuses a firewall that can't know where a remote agent's packets come from", () => {
  expect(fatalFindings(withAgentNode(inputWith(), { remote: true }))).toEqual([
    expect.stringContaining('knows only its private address 10.0.0.12'),
  ])
  expect(fatalFindings(withAgentNode(inputWith(), { remote: true, externalIps: ['192.0.2.12'] }))).toEqual([])
})

it("admits the addresses of flannel's interface there, if it isn't the node's", () => {
  const nodes = {
    one: { address: '10.0.0.11', interface: 'eth1' },
    two: { address: '10.0.0.12', interface: 'eth1' },
  }
  expect(rulesOf(inputWith({ nodes })).nodes).toContain('203.0.113.12')
  expect(rulesOf(inputWith({ nodes, network: { external: 'eth1' } })).outside).toBeUndefined()
})

it("doesn't admit the address of flannel's interface if the tunnel comes from an external address", () => {
  const two = { address: '10.0.0.12', interface: 'eth1', options: { 'node-external-ip': '192.0.2.12' } }
  const { nodes } = rulesOf(inputWith({ nodes: { two }, options: { 'flannel-external-ip': true } }))
  expect(nodes).toEqual(['10.0.0.11', '10.0.0.12', '192.0.2.12'])
})
