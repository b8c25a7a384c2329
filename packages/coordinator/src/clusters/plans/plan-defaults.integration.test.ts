import { type Finding, firewallOf, type Json, type PlanResponse } from '@drover/protocol'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import type { TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { advanceOneSecond } from '@drover/test/kit/coordinator/drive.ts'
import { enableInspections } from '@drover/test/kit/coordinator/inspecting-host.ts'
import { disconnectHost, enrolHost, makeScriptedHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { beforeEach, describe, expect, it } from 'vitest'
import { type FirewallSpec, k3sOptionsFor, parseSpec } from '@drover/protocol/spec'
import type { ClusterRow } from '../../store/clusters.ts'
import { parsePlanRow, readPlanRow } from '../../store/plans.ts'
import { createPlan } from './create-plan.ts'

const SHORT = `cluster: home
k3s: { version: v1.36.2+k3s1, origin: file, sha256: { amd64: ${'a'.repeat(64)} } }
servers: { names: [one] }
agents: { names: [two] }
`
const SSH = { proto: 'tcp', port: 22, program: 'sshd', kind: 'ssh' }
const tcp = (port: number) => ({ proto: 'tcp', port })

const reports: Record<string, Json | undefined> = {}
beforeEach(() => {
  Object.assign(reports, {
    listeners: { listeners: [SSH], sshSources: null },
    'served-ports': { ports: [tcp(80), tcp(443), tcp(30_080)] },
    'displaced-pods': { items: [] },
  })
})

const enrol = async (coordinator: TestCoordinator, name: string, ip: string) => {
  const host = makeScriptedHost({ name, ip })
  await enrolHost(coordinator, host)
  enableInspections(coordinator, host.id, (topic) => reports[topic] ?? new Error('not simulated'))
  return host
}

const fixture = useSite(async (coordinator) => ({
  nodes: {},
  hosts: [await enrol(coordinator, 'one', '198.51.100.11'), await enrol(coordinator, 'two', '198.51.100.12')],
}))

const plan = async (text: string) => {
  const response = await fixture.forecast(text)
  const { spec, findings } = parsePlanRow(await readPlanRow(fixture.coordinator.context.db, response.json.id))
  const codes = findings.map(({ level, said }) => `${level} ${said.code}`)
  return { response, spec, codes, firewall: firewallOf(spec) }
}
const apply = async (text: string) => {
  await fixture.approve((await plan(text)).response)
  await fixture.until('done')
}
const openTo = (firewall: FirewallSpec, source: string) =>
  firewall.expose.filter(({ to }) => to === source).flatMap(({ ports }) => ports)
const faults = async () => {
  const { json } = await callApi(fixture.coordinator, 'GET /api/v1/clusters/home', { token: fixture.admin })
  return (json.findings as Finding[])
    .map(({ said }) => said.code)
    .filter((code) => /unprotected|defaults-pending/.test(code))
}

it('a new cluster without flannel loses the network policy controller, also when it is applied again', async () => {
  const text = `${SHORT}network: { flannel: none, cni: other }\n`
  const { spec, codes } = await plan(text)
  expect([spec.options, codes.filter((code) => code.includes('network-policy'))]).toEqual([
    { 'disable-network-policy': true },
    ['note default.network-policy'],
  ])
  await apply(text)
  expect((await plan(text)).response.json['quiet']).toBe(true)
})

it('a running cluster without flannel keeps its network policy controller, with a warning', async () => {
  const text = `${SHORT}network: { flannel: none, cni: other }\n`
  await apply(`${text}options: { disable-network-policy: false }`)
  const { spec, codes } = await plan(text)
  expect(spec.options).toEqual({})
  expect(codes).toContain('asks finding.cni-network-policy')
})

it.each([
  ['fd42::/56', '', true],
  ['fd42::/56', 'options: { flannel-ipv6-masq: false }', false],
  ['2001:db8:42::/56', '', undefined],
])('masquerading of the pods in %s, with "%s", is %s', async (range, line, expected) => {
  const network = `network: { pods: '10.42.0.0/16,${range}', services: '10.43.0.0/16,fd43::/112' }`
  expect((await plan(`${SHORT}${network}\n${line}`)).spec.options['flannel-ipv6-masq']).toBe(expected)
})

describe('anonymous access beside authentication-config', () => {
  const PATH = '/etc/rancher/k3s/auth.yaml'
  const CONFIG = `authentication-config=${PATH}`
  const OFF = 'anonymous-auth=false'
  const OPTIONS = `serverOptions: { kube-apiserver-arg: [${CONFIG}] }`
  const file = (content: string, hosts = 'all') => `{ path: ${PATH}, content: '${content}', hosts: ${hosts} }`
  const JWT = `files: [${file('jwt: []')}]`
  const argsOf = ({ spec }: Awaited<ReturnType<typeof plan>>, host = 'one') =>
    k3sOptionsFor(spec, 'server', host)['kube-apiserver-arg']

  it.each([
    [OPTIONS, JWT, [CONFIG, OFF]],
    [`options: { kube-apiserver-arg: ${CONFIG} }`, JWT, [CONFIG, OFF]],
    [`serverOptions: { kube-apiserver-arg+: [${CONFIG}] }`, JWT, [CONFIG, OFF]],
    [`nodes: { one: { options: { kube-apiserver-arg: [${CONFIG}] } } }`, JWT, [CONFIG, OFF]],
    [OPTIONS.replace(']', ', anonymous-auth=true]'), JWT, [CONFIG, 'anonymous-auth=true']],
    // kube-apiserver doesn't start with the flag if the file has such a section, which an unknown file may.
    [OPTIONS, `files: [${file('anonymous: { enabled: true }')}]`, [CONFIG]],
    [OPTIONS, '', [CONFIG]],
  ])('with %s and %s, the API server gets %j', async (options, files, expected) => {
    const planned = await plan(`${SHORT}${options}\n${files}\n`)
    expect(argsOf(planned)).toEqual(expected)
    expect(planned.codes.includes('note default.anonymous')).toBe(expected.includes(OFF))
  })

  it('only the servers whose file leaves it open get the flag', async () => {
    await enrol(fixture.coordinator, 'three', '198.51.100.13')
    const servers = SHORT.replace('[one]', '[one, two, three]').replace(/agents.*\n/, '')
    const files = `files: [${file('anonymous: { enabled: false }')}, ${file('jwt: []', '[two]')}]`
    const planned = await plan(`${servers}${OPTIONS}\n${files}\n`)
    expect(['one', 'two'].map((host) => argsOf(planned, host))).toEqual([[CONFIG], [CONFIG, OFF]])
  })

  it('an open API is closed once all hosts are there, and a closed one stays closed', async () => {
    const text = `${SHORT}${OPTIONS}\n${JWT}\n`
    await apply(text)
    expect((await plan(text)).response.json['quiet']).toBe(true)
    await disconnectHost(fixture.coordinator, fixture.site.hosts[1])
    expect(argsOf(await plan(text))).toEqual([CONFIG, OFF])

    const cluster = fixture.coordinator.context.state.clusters.get('home') as ClusterRow
    Object.assign(cluster, { spec: { ...cluster.spec, serverOptions: parseSpec(text).spec?.serverOptions } })
    const postponed = await plan(text)
    expect([argsOf(postponed), postponed.codes]).toEqual([
      [CONFIG],
      expect.arrayContaining(['asks finding.anonymous-default']),
    ])
  })
})

describe('a new cluster on public addresses', () => {
  it('gets a firewall and WireGuard, each with its reason', async () => {
    const { spec, firewall, codes } = await plan(SHORT)
    expect(spec.network.flannel).toBe('wireguard-native')
    expect(firewall).toMatchObject({
      admins: ['0.0.0.0/0', '::/0'],
      ssh: [22],
      expose: [{ ports: [6443], to: 'admins' }],
    })
    expect(codes).toEqual(expect.arrayContaining(['note default.firewall', 'note default.wireguard']))
  })

  it('has a value for off for each protection, and its status accepts that', async () => {
    const off = `${SHORT}firewall: false\nworkloadFailover: false\nreserveMemory: false\nshutdownGraceSeconds: false
network: { flannel: vxlan, followAddresses: false }\n`
    expect((await plan(off)).spec).toEqual(parseSpec(off).spec)
    await apply(off)
    expect(fixture.ledger().filter((line) => /firewall|manifest/.test(line))).toEqual([])
    expect(await faults()).toEqual([])
  })

  it("keeps SSH's other ports and a VPN open, and doesn't widen a host's own limit on SSH", async () => {
    const vpn = { proto: 'udp', port: 1194, program: 'openvpn', kind: 'vpn' }
    reports.listeners = {
      listeners: [{ ...SSH, port: 2222 }, vpn],
      sshSources: ['203.0.113.0/24', '10.0.0.0/8'],
    }
    const { firewall } = await plan(SHORT)
    expect(firewall.ssh).toEqual([2222])
    expect(firewall.admins).toContain('203.0.113.0/24')
    expect(firewall.admins).not.toEqual(expect.arrayContaining(['0.0.0.0/0']))
    expect(openTo(firewall, 'anyone')).toEqual([1194])
  })

  it("is refused if a host doesn't say what it listens on", async () => {
    delete reports.listeners
    expect((await plan(SHORT)).codes).toContain('fatal finding.default-firewall-blocked')
  })

  it('adds a section without admins to the default firewall, and closes its ports when it goes', async () => {
    await apply(`${SHORT}firewall: { expose: [{ ports: [443], to: anyone }] }`)
    const { spec } = fixture.coordinator.context.state.clusters.get('home') as ClusterRow
    expect([openTo(spec.firewall, 'admins'), openTo(spec.firewall, 'anyone')]).toEqual([[6443], [443]])
    const { firewall } = await plan(SHORT)
    expect([openTo(firewall, 'admins'), openTo(firewall, 'anyone')]).toEqual([[6443], []])
  })

  it('has nothing to do when its spec is applied again, and opens no port that is served since', async () => {
    await apply(SHORT)
    expect((await plan(SHORT)).response.json.quiet).toBe(true)
  })

  it('keeps a firewall and a backend that its next spec omits', async () => {
    await apply(`${SHORT}options: { flannel-backend: wireguard-native }
firewall: { admins: [198.51.100.0/24], expose: [{ ports: [443], to: anyone }] }`)
    const { spec, firewall, response } = await plan(SHORT)
    expect(spec.network.flannel).toBe('wireguard-native')
    expect(firewall).toMatchObject({ admins: ['198.51.100.0/24'], expose: [{ ports: [443], to: 'anyone' }] })
    expect((response.json as PlanResponse).phases.flatMap(({ lines }) => lines)).toEqual([])
  })
})

describe('a cluster on public addresses that was created without the defaults', () => {
  beforeEach(async () => {
    const { row } = await createPlan(fixture.coordinator.context, {
      spec: parseSpec(SHORT).spec,
      by: 'admin',
    })
    await fixture.approve({ json: row })
    await fixture.until('done')
  })

  it('has a fault for its open ports until its next apply, and for its plain traffic until the spec names a backend', async () => {
    expect(await faults()).toEqual([
      'finding.unprotected.ports',
      'finding.unprotected.traffic',
      'finding.defaults-pending',
    ])
    await apply(SHORT)
    expect(await faults()).toEqual(['finding.unprotected.traffic'])
  })

  it("keeps its backend, and what its Services and pods serve; a host's own program stays open to the nodes", async () => {
    const others = [
      { ...tcp(8123), program: 'python3', kind: 'pod' },
      { ...tcp(2049), program: '', kind: 'host' },
      { ...tcp(10_250), program: 'k3s-agent', kind: 'host' },
    ]
    reports.listeners = { listeners: [SSH, ...others], sshSources: null }
    const { spec, firewall, codes } = await plan(SHORT)
    expect(spec.network.flannel).toBeUndefined()
    expect([openTo(firewall, 'anyone'), openTo(firewall, 'nodes')]).toEqual([[80, 443, 8123, 30_080], [2049]])
    expect(codes).toContain('asks finding.default-firewall-closes')
  })

  it.each([
    ['its served ports are unknown', () => delete reports['served-ports']],
    [
      'it serves too many ports',
      () =>
        (reports['served-ports'] = { ports: Array.from({ length: 60 }, (_, at) => tcp(30_000 + 2 * at)) }),
    ],
    [
      "a Node isn't one of Drover's hosts",
      () => {
        fixture.site.nodes.windows = {
          ready: true,
          cordoned: false,
          version: 'v1.36.2+k3s1',
          ip: '198.51.100.20',
        }
        return advanceOneSecond(fixture.coordinator, fixture.site)
      },
    ],
    [
      'a host lacks nft',
      async () => {
        const [host] = fixture.site.hosts
        host.facts.firewall = { ...host.facts.firewall, backend: null }
        await advanceOneSecond(fixture.coordinator, fixture.site)
      },
    ],
  ])('gets a warning and no firewall if %s', async (_why, prepare) => {
    await prepare()
    const { firewall, codes } = await plan(SHORT)
    expect(firewall).toBeUndefined()
    expect(codes.filter((code) => !code.startsWith('note'))).toContain(
      'asks finding.default-firewall-blocked',
    )
    expect(codes.filter((code) => code.startsWith('fatal'))).toEqual([])
  })

  it.each([
    ['a pod would be displaced', { items: [{ pod: 'shop/db-0', node: 'two' }] }],
    ['no server says whether one would be', undefined],
  ])('gets no memory reserve if %s', async (_why, report) => {
    reports['displaced-pods'] = report
    const { spec, codes } = await plan(SHORT)
    expect([spec.reserveMemory, spec.shutdownGraceSeconds]).toEqual([undefined, 60])
    expect(codes).toContain('note default.reserve-postponed')
  })

  it('gets nothing new while a host is offline', async () => {
    await disconnectHost(fixture.coordinator, fixture.site.hosts[1])
    const { spec, codes } = await plan(SHORT)
    expect(spec).toEqual(parseSpec(SHORT).spec)
    expect(codes).toContain('note default.postponed')
  })
})
