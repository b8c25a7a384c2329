import { type ClusterSpec } from '@drover/protocol'
import { parseFailoverSettings } from '@drover/protocol/failover'
import { checkSpecOffline } from '@drover/protocol/spec'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { desiredManifests } from '../addons/index.ts'

const TAINTS = [{ key: 'only', value: 'control', effect: 'NoSchedule' }]
const VIP = { address: '10.0.0.50', by: 'keepalived' }

const inputFor = (patch: object) =>
  buildPlannerInput({
    hosts: ['one', 'two'].map((name, at) => buildHost({ name, ip: `10.0.0.1${String(at)}` })),
    spec: buildSpec({
      servers: { names: ['one'], count: 1 },
      agents: { names: ['two'] },
      workloadFailover: true,
      ...patch,
    } as Partial<ClusterSpec>),
  }).input
const filesFor = (patch: object) => desiredManifests(inputFor(patch))

describe('the settings', () => {
  it('are written only with workloadFailover: true', () => {
    expect(filesFor({})).toMatchObject([{ name: 'workload-failover', isEarly: true }])
    expect([undefined, false].map((workloadFailover) => filesFor({ workloadFailover }))).toEqual([[], []])
  })

  it.each([
    [1000, { notReadySeconds: 3, evictSeconds: 23 }],
    [3400, { notReadySeconds: 4, evictSeconds: 24 }],
    [undefined, { notReadySeconds: 5, evictSeconds: 25 }],
  ])('follow an election timeout of %s ms', (electionMs, timing) => {
    const { spec, resolved } = inputFor({})
    const etcd = electionMs === undefined ? {} : { etcd: { heartbeatMs: 100, electionMs } }
    const [file] = desiredManifests({ spec, resolved: { ...resolved, ...etcd } })
    expect(parseFailoverSettings(file?.text ?? '')).toEqual(timing)
  })

  it("reserve their add-on's name", () => {
    const spec = `cluster: home\nk3s: { version: v1.37.2+k3s1 }\nservers: { names: [one] }
addons: [{ name: workload-failover, chart: 'oci://example.org/chart', version: 1.0.0 }]\n`
    expect(checkSpecOffline(`${spec}workloadFailover: false\n`).errors).toEqual([])
    expect(JSON.stringify(checkSpecOffline(spec).errors)).toContain('is what workloadFailover installs')
  })
})

describe('ports 80 and 443 of the virtual IP', () => {
  const servicesFor = (patch: object) =>
    filesFor({ vip: VIP, ...patch })
      .filter(({ name }) => name.endsWith('-vip'))
      .map(({ text }) => parse(text) as { metadata: { namespace: string }; spec: { externalIPs: string[] } })
      .map(({ metadata, spec }) => `${metadata.namespace} ${spec.externalIPs.join()}`)

  it.each([
    ['ServiceLB on the servers', {}, []],
    ['tainted servers', { servers: { names: ['one'], count: 1, taints: TAINTS } }, ['kube-system 10.0.0.50']],
    ['one tainted server', { nodes: { one: { taints: TAINTS } } }, ['kube-system 10.0.0.50']],
    ['no ServiceLB', { options: { disable: ['servicelb'] } }, ['kube-system 10.0.0.50']],
    ['no Traefik', { options: { disable: ['servicelb', 'traefik'] } }, []],
    ['an existing spec', { options: { disable: ['servicelb'] }, workloadFailover: undefined }, []],
    [
      "Traefik's add-on without ServiceLB",
      { options: { disable: ['servicelb', 'traefik'] }, addons: [{ name: 'traefik' }] },
      ['ingress 10.0.0.50'],
    ],
  ])('with %s', (_title, patch, services) => expect(servicesFor(patch)).toEqual(services))
})

it("Traefik's add-on reconnects quickly only with workloadFailover, and the user's own env wins", () => {
  const chartFor = (patch: object) => filesFor(patch).find(({ name }) => name === 'traefik')?.text
  const addons = [{ name: 'traefik' }]
  expect(chartFor({ addons })).toContain('HTTP2_PING_TIMEOUT_SECONDS')
  expect(chartFor({ addons, workloadFailover: undefined })).not.toContain('HTTP2')
  expect(chartFor({ addons: [{ name: 'traefik', values: { env: [] } }] })).not.toContain('HTTP2')
})
