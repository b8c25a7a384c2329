import type { ClusterSpec, HostMeasurements, HostView, K3sConfig } from '@drover/protocol'
import { buildHost, type TestHostSpec } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { hostConfig } from '../../desired-state/host-config.ts'
import { explainCloudController } from '../../waits/wait-node.ts'
import { waitForManifest } from '../../addons/wait-manifest.ts'

type SpecPatch = Parameters<typeof buildSpec>[0]

/** Builds a host from addresses such as `eth0 10.0.0.11/24`. */
const host = (name: string, addresses: readonly string[], more: Partial<HostMeasurements> = {}): HostView =>
  buildHost({
    name,
    measured: {
      addresses: addresses.map((text) => {
        const [iface = '', ip = '', prefix = ''] = text.split(/[ /]/)
        return { iface, ip, prefix: Number(prefix), dynamic: ip.startsWith('2001:') }
      }),
      ...more,
    },
  })

const specOf = (patch: SpecPatch): ClusterSpec =>
  buildSpec({ agents: { names: ['two'] }, network: {}, ...patch })

const resolve = (
  hosts: readonly HostView[],
  patch: SpecPatch,
  before?: ReturnType<typeof buildPlannerInput>,
) => {
  const result = buildPlannerInput({ hosts, spec: specOf(patch), previous: before?.resolved ?? null })
  return {
    ...result,
    config: (name: string): K3sConfig => hostConfig(result.input, hostIdOf(name)),
    found: result.findings.map(({ level, said }) => `${level} ${said.code.replace('finding.', '')}`),
  }
}

const running = (view: HostView, role: 'server' | 'agent'): HostView => {
  const k3s = { role, state: 'active', wasActive: true, current: true, incarnation: 1 }
  return {
    ...view,
    own: buildHost({ name: view.name, facts: { k3s } as TestHostSpec['facts'] & object }).own,
  }
}

const ONE = host('one', ['eth0 10.0.0.11/24'])
const TWO = host('two', ['eth0 10.0.0.12/24'])
const RUNNING = [running(ONE, 'server'), running(TWO, 'agent')]

describe('dual stack', () => {
  const one = host('one', ['eth0 10.0.0.11/24', 'eth0 fd0a::11/64', 'eth0 fd0b::11/64'])
  const two = host('two', ['eth0 10.0.0.12/24', 'eth0 fd0a::12/64', 'eth0 fd0b::12/64'])
  const network = { pods: '10.42.0.0/16,fd42::/56', services: '10.43.0.0/16,fd43::/112' }
  const ipv6First = { pods: 'fd42::/56,10.42.0.0/16', services: 'fd43::/112,10.43.0.0/16' }

  it('gives every Node both addresses', () => {
    const { config, found } = resolve([one, two], { network })
    expect(config('one')).toMatchObject({
      'node-ip': '10.0.0.11,fd0a::11',
      'advertise-address': '10.0.0.11',
      'tls-san': ['10.0.0.11', 'fd0a::11'],
      'cluster-cidr': network.pods,
    })
    expect(config('two')).toMatchObject({ 'node-ip': '10.0.0.12,fd0a::12', server: 'https://10.0.0.11:6443' })
    expect(found).toEqual([])
  })

  it.each([
    [{ network: ipv6First }, 'fd0a::11,10.0.0.11'],
    [{ network: { ...ipv6First, node: '10.0.0.0/24' } }, 'fd0a::11,10.0.0.11'],
    [{ network: { ...network, node: 'fd0b::/64' } }, '10.0.0.11,fd0b::11'],
    [{ network: { ...network, node: '10.0.0.0/24,fd0b::/64' } }, '10.0.0.11,fd0b::11'],
    [{ network: ipv6First, nodes: { one: { address: '10.0.0.11,FD0B:0::11' } } }, 'fd0b::11,10.0.0.11'],
  ])('puts the primary family first for %j', (patch, ips) => {
    expect(resolve([one, two], patch).config('one')).toMatchObject({
      'node-ip': ips,
      'advertise-address': ips.split(',')[0],
    })
  })

  it.each([network, ipv6First])('refuses a host that lacks a family on its interface', (ranges) => {
    const split = host('two', ['eth0 10.0.0.12/24', 'eth1 fd0a::12/64'])
    expect(resolve([one, split], { network: ranges }).found).toContain('fatal second-address')
  })

  it('warns if forwarding would make a host drop the routes from router advertisements', () => {
    const slaac = (value: number) =>
      host('two', ['eth0 10.0.0.12/24', 'eth0 2001:db8::12/64'], {
        kernel: { 'net/ipv6/conf/eth0/accept_ra': value },
      })
    expect(resolve([one, slaac(1)], { network }).found).toContain('asks accept-ra')
    expect(resolve([one, slaac(2)], { network }).found).not.toContain('asks accept-ra')
  })
})

describe('1:1 NAT', () => {
  const far = host('two', ['eth0 192.168.7.12/24'])
  const nodes = {
    one: { options: { 'node-external-ip': '203.0.113.11' } },
    two: { options: { 'node-external-ip': '198.51.100.12' } },
  }
  const distributed = {
    nodes,
    network: { flannel: 'wireguard-native' as const },
    options: { 'flannel-external-ip': true },
  }

  it("an agent at another site joins at the server's external address, even with a virtual IP", () => {
    const { config, found } = resolve([ONE, far], { ...distributed, vip: { address: '10.0.0.200' } })
    expect(config('two')['server']).toBe('https://203.0.113.11:6443')
    expect(config('one')).toMatchObject({ 'advertise-address': '203.0.113.11', 'node-ip': '10.0.0.11' })
    expect(config('one')['tls-san']).toContain('203.0.113.11')
    expect(found.filter((one) => !one.startsWith('note'))).toEqual([])
  })

  it.each([
    ['is in its network', TWO, {}],
    ['has a route', host('two', ['eth0 10.0.1.12/32'], { routes: ['10.0.0.0/16'] }), {}],
    ['is in network.node', host('two', ['eth0 10.0.1.12/24']), { node: '10.0.0.0/16' }],
  ])("an agent that %s joins at the server's node address", (_, two, network) => {
    const { config, found } = resolve([ONE, two], { nodes, network })
    expect([config('two')['server'], found]).toEqual(['https://10.0.0.11:6443', ['note advertises-external']])
  })

  it("restarts the agents when the server's external address changes", () => {
    const hosts = [running(ONE, 'server'), running(far, 'agent')]
    const moved = { ...nodes, one: { options: { 'node-external-ip': '203.0.113.99' } } }
    const after = resolve(hosts, { ...distributed, nodes: moved }, resolve(hosts, distributed))
    expect([after.config('two')['server'], after.resolved.shared]).toEqual(['https://203.0.113.99:6443', 1])
  })

  it("an external address in the options of a role counts for that role's only host", () => {
    const { config } = resolve([ONE, far], {
      serverOptions: nodes.one.options,
      agentOptions: nodes.two.options,
    })
    expect([config('two')['server'], config('one')['advertise-address']]).toEqual([
      'https://203.0.113.11:6443',
      '203.0.113.11',
    ])
  })

  it('warns about what an agent at another site would lack', () => {
    expect(resolve([ONE, far], { nodes }).found).toEqual(['asks flannel-internal'])
    expect(resolve([ONE, far], { ...distributed, network: {}, nodes: { one: nodes.one } }).found).toEqual([
      'asks flannel-no-external',
      'asks flannel-unencrypted',
    ])
    const { config, found } = resolve([ONE, far], { apiEndpoint: '203.0.113.11' })
    expect([config('two')['server'], found[0]]).toEqual(['https://203.0.113.11:6443', 'asks no-external'])
  })

  it('refuses etcd servers at two sites, unless they have reached each other', () => {
    const patch = { nodes, servers: { names: ['one', 'two'], accept: { even: 'a test' } }, agents: undefined }
    expect(resolve([ONE, far], patch).found).toContain('fatal servers-apart')
    const routed = host('two', ['eth0 192.168.7.12/24'], { rttUs: { [hostIdOf('one')]: 900 } })
    expect(resolve([ONE, routed], patch).found).not.toContain('fatal servers-apart')
  })

  it('warns if hosts share an external address, and advertises none of it', () => {
    const { config, found } = resolve([ONE, TWO], { options: { 'node-external-ip': '203.0.113.11' } })
    expect([config('one')['advertise-address'], found]).toEqual(['10.0.0.11', ['asks external-shared']])
  })

  it('changes nothing for a cluster that has run with node-external-ip in serverOptions', () => {
    const hosts = [running(ONE, 'server'), running(far, 'agent')]
    const before = resolve(hosts, {})
    const after = resolve(hosts, { serverOptions: { 'node-external-ip': '203.0.113.11' } }, before)
    expect(after.resolved.node).toEqual(before.resolved.node)
  })

  it("writes the spec's advertise-address, join URLs, etcd arguments and kubeconfig mode", () => {
    const { config } = resolve([ONE, TWO], {
      datastore: 'etcd',
      network: { joinUrl: 'https://lb.example.org:443' },
      serverOptions: { 'etcd-arg': ['election-timeout=9000'], 'write-kubeconfig-mode': '0640' },
      nodes: { one: { options: { ...nodes.one.options, 'advertise-address': '10.0.0.11' } } },
    })
    expect(config('two')['server']).toBe('https://lb.example.org:443')
    expect(config('one')).toMatchObject({
      'advertise-address': '10.0.0.11',
      'tls-san': ['10.0.0.11', '203.0.113.11', 'lb.example.org'],
      'etcd-arg': ['heartbeat-interval=100', 'election-timeout=9000'],
      'write-kubeconfig-mode': '0640',
    })
  })
})

describe('hosts with a public and a /32 address', () => {
  const one = host('one', ['eth0 203.0.113.11/32', 'tailscale0 100.64.0.11/32'])
  const nodes = { one: { interface: 'tailscale0' } }

  it.each([
    ['the same name', host('two', ['eth0 203.0.113.12/32', 'tailscale0 100.64.0.12/32']), 'tailscale0'],
    [
      'a route',
      host('two', ['eth0 203.0.113.12/32', 'ens10 100.64.0.12/32'], { routes: ['100.64.0.0/16'] }),
      'ens10',
    ],
  ])("a new host follows the server's interface by %s", (_, two, iface) => {
    const { config, found } = resolve([one, two], { nodes })
    expect(config('two')).toMatchObject({ 'node-ip': '100.64.0.12', 'flannel-iface': iface })
    expect(found).toEqual(['asks public-ports'])
  })

  it('warns if a new host has only a public address', () => {
    expect(resolve([one, host('two', ['eth0 203.0.113.12/32'])], { nodes }).found).toEqual([
      'asks public-address',
      'asks public-ports',
    ])
  })

  it.each([
    [{ address: '10.0.0.99' }, 'fatal address-absent'],
    [{ address: '10.0.0.12', interface: 'eth9' }, 'fatal interface-absent'],
  ])('refuses %j, which the host lacks', (two, expected) => {
    expect(resolve([ONE, TWO], { nodes: { two } }).found).toEqual([expected])
  })

  it('moves a running agent to the address in the spec, but no running server', () => {
    const hosts = [
      running(host('one', ['eth0 10.0.0.11/24', 'eth1 10.1.0.11/24']), 'server'),
      running(host('two', ['eth0 10.0.0.12/24', 'eth1 10.1.0.12/24']), 'agent'),
    ]
    const moved = { one: { address: '10.1.0.11' }, two: { address: '10.1.0.12' } }
    const { config, found } = resolve(hosts, { nodes: moved }, resolve(hosts, {}))
    expect([config('two')['node-ip'], found]).toEqual(['10.1.0.12', ['fatal server-address']])
  })
})

describe('Node names', () => {
  const nodes = { two: { nodeName: 'two.example.org' } }

  it('refuses to rename a running Node, and keeps the name of one that leaves', () => {
    const before = resolve([ONE, TWO], { nodes })
    expect(before.config('two')['node-name']).toBe('two.example.org')
    expect(resolve(RUNNING, {}, before).found).toEqual(['fatal node-renamed'])
    const removed = resolve(RUNNING, { agents: undefined }, before)
    expect(removed.resolved.node[hostIdOf('two')]?.name).toBe('two.example.org')
    expect(removed.found).not.toContain('fatal node-renamed')
  })

  it("refuses another host's name", () => {
    expect(resolve([ONE, TWO], { nodes: { two: { nodeName: 'one' } } }).found).toEqual([
      'fatal same-node-name',
    ])
  })
})

describe('an external cloud controller', () => {
  const options = { 'disable-cloud-controller': true, 'kubelet-arg': ['cloud-provider=external'] }

  it('the plan and the wait for an add-on say that Nodes need it', () => {
    const { found, input } = resolve([ONE, TWO], { options })
    expect(found).toEqual(['asks cloud-controller'])
    const wait = waitForManifest(input, [], { addon: 'web', name: 'web', said: null, isLeaving: false })
    expect(explainCloudController(input, wait).reason.code).toBe('wait.cloud-controller')
    expect(resolve([ONE, TWO], { options: { 'disable-cloud-controller': true } }).found).toEqual([])
  })
})
