import { DEFAULT_OWN_FACTS, type ClusterSpec, type HostView, formatMessage } from '@drover/protocol'
import { BARE_HOST_FACTS, buildHost } from '@drover/test/kit/builders/host.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { resolveConfig } from '../resolve/resolve-config.ts'
import { checkVipUsable } from './check-vip.ts'

const specWith = (address: string): ClusterSpec =>
  buildSpec({
    servers: { names: ['one'] },
    agents: undefined,
    network: {},
    vip: { address, by: 'keepalived' },
  })
const findingsFor = (host: HostView, address = '10.0.0.50'): readonly string[] =>
  buildPlannerInput({ hosts: [host], spec: specWith(address) }).findings.map(
    ({ level, said: text }) => `${level} ${formatMessage(text)}`,
  )
const address = (ip: string, prefix = 24) => ({ iface: 'eth0', ip, prefix, dynamic: false })

it("accepts an unused virtual IP in the servers' network", () => {
  expect(findingsFor(buildHost({ name: 'one' }))).toEqual([])
})

it.each([
  ['that a host has', buildHost({ name: 'one' }), '10.0.0.11', 'already belongs to one'],
  [
    'that is its gateway',
    buildHost({ name: 'one', measured: { defaultEvidence: 'default via 10.0.0.1 dev eth0' } }),
    '10.0.0.1',
    'is the gateway of one',
  ],
  [
    'of another network',
    buildHost({ name: 'one' }),
    '10.0.1.50',
    "isn't in the network of one (10.0.0.11/24",
  ],
  [
    'in a cloud without ARP',
    buildHost({ name: 'one', measured: { addresses: [address('10.0.0.11', 32)] } }),
    '10.0.0.50',
    "can't move there",
  ],
  [
    'that nothing there could keep',
    buildHost({
      name: 'one',
      facts: { ...BARE_HOST_FACTS, vip: { ...DEFAULT_OWN_FACTS.vip, lacks: 'keepalived' } },
    }),
    '10.0.0.50',
    'without keepalived',
  ],
])('rejects a virtual IP %s', (...[, host, vip, text]) => {
  expect(findingsFor(host, vip)).toEqual([expect.stringMatching(/^fatal /)])
  expect(findingsFor(host, vip)[0]).toContain(text)
})

it('rejects kube-vip with two servers or with different interface names', () => {
  const found = (names: readonly string[], iface = 'eth0'): readonly string[] => {
    const hosts = names.map((name, at) => {
      const nodeAddress = { ...address(`10.0.0.1${String(at + 1)}`), iface: at === 0 ? 'eth0' : iface }
      return buildHost({ name, measured: { addresses: [nodeAddress], defaultInterface: nodeAddress.iface } })
    })
    const spec = buildSpec({
      servers: { names: [...names], accept: { even: 'for a test' } },
      agents: undefined,
      network: {},
      vip: { address: '10.0.0.50' },
    })
    return buildPlannerInput({ hosts, spec })
      .findings.map(({ level, said: { code } }) => `${level} ${code}`)
      .filter((line) => line.includes('vip'))
  }
  expect(found(['one'])).toEqual(['note finding.vip-one'])
  expect(found(['one', 'two'])).toEqual(['fatal finding.vip-two'])
  expect(found(['one', 'two', 'three'])).toEqual([])
  expect(found(['one', 'two', 'three'], 'ens3')).toEqual(['fatal finding.vip-nics'])
})

it('never uses the virtual IP as a node address or to locate the coordinator', () => {
  const spec = specWith('10.0.0.5')
  const addresses = [address('10.0.0.5', 32), address('10.0.0.11')]
  const { input } = buildPlannerInput({ hosts: [buildHost({ name: 'one', measured: { addresses } })], spec })
  const again = resolveConfig({
    ...input,
    approved: spec,
    previous: null,
    incarnation: 1,
    artifacts: {},
    coordinator: { addresses: ['10.0.0.5', '10.0.0.9'], port: 8443 },
    spec: {
      ...spec,
      firewall: { admins: ['10.0.0.0/24'], ssh: [22], expose: [], nodePorts: 'none', window: 60 },
    },
  })
  expect(again.findings).toEqual([])
  expect(Object.values(again.resolved.node)).toEqual([{ ip: '10.0.0.11', iface: 'eth0' }])
  expect(Object.values(again.resolved.firewall?.hosts ?? {})).toMatchObject([{ coordinator: null }])
})

it('lets a cluster with kube-vip go on with two of its three servers', () => {
  const hosts = ['one', 'two'].map((name, at) => buildHost({ name, ip: `10.0.0.1${at}` }))
  const specOn = (...names: string[]) =>
    buildSpec({ servers: { names, count: 1 }, vip: { address: '10.0.0.50' } })
  const { input } = buildPlannerInput({ hosts, spec: specOn('one', 'two') })
  const approved = specOn('one', 'two', 'three')
  expect(checkVipUsable({ ...input, approved }, input.resolved)).toMatchObject([{ level: 'note' }])
})
