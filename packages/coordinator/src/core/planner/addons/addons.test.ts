import { type AddonSpec, parseManifestHeader } from '@drover/protocol'
import { k3sOptionsFor } from '@drover/protocol/spec'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { parse, parseAllDocuments } from 'yaml'
import { clusterPorts } from '../firewall/ports.ts'
import { type AddonManifest, desiredManifests } from './index.ts'

const manifestsFor = (...addons: readonly AddonSpec[]): readonly AddonManifest[] =>
  desiredManifests(
    buildPlannerInput({ hosts: [buildHost({ name: 'one' })], spec: buildSpec({ addons: [...addons] }) })
      .input,
  )

const object = (kind: string, name: string, more = ''): string =>
  `apiVersion: v1\nkind: ${kind}\nmetadata: { name: ${name} }\n${more}`

it("lists the pods and charts to watch in a manifest's header", () => {
  const manifest = [
    object('Deployment', 'web', 'spec: { replicas: 2 }\n'),
    object('StatefulSet', 'off', 'spec: { replicas: 0 }\n'),
    object('Pod', 'alone'),
    object('HelmChart', 'shop'),
    object('ConfigMap', 'web'),
  ].join('---\n')
  const [apps, ...more] = manifestsFor({ name: 'apps', manifest })
  expect(parseManifestHeader(apps?.text ?? '')).toEqual({
    charts: ['default/shop'],
    pods: ['default/web-', 'default/alone'],
  })
  expect([apps?.text.endsWith(manifest), more]).toEqual([true, []])
})

it('puts CRDs in their own file, before the objects that use them', () => {
  const crd = object('CustomResourceDefinition', 'things.example.com')
  const files = manifestsFor(
    { name: 'apps', manifest: `${object('Thing', 'a')}---\n${crd}` },
    { name: 'x', manifest: crd },
  )
  expect(files.map(({ name }) => name)).toEqual(['apps-crds', 'apps', 'x-crds'])
  expect(files.map(({ text }) => text.includes('things.example.com'))).toEqual([true, false, true])
})

it('renders identical files for identical specs', () => {
  const addon = { name: 'apps', manifest: object('Pod', 'web') }
  expect(manifestsFor(addon)).toEqual(manifestsFor({ ...addon }))
  expect(manifestsFor()).toEqual([])
})

type Chart = { readonly spec: Readonly<Record<string, unknown>> }

const chartOf = (...addons: readonly AddonSpec[]): Chart & { readonly values: unknown } => {
  const chart = parse(manifestsFor(...addons)[0]?.text ?? '') as Chart
  return { ...chart, values: parse(String(chart.spec['valuesContent'])) }
}

it.each(['metallb', 'longhorn', 'cert-manager', 'traefik', 'monitoring'])(
  "the %s add-on's HelmChart is set not to uninstall the release when an upgrade fails",
  (name) => {
    const [chart] = manifestsFor({ name })
    expect(parseManifestHeader(chart?.text ?? '')?.charts).toEqual([`kube-system/drover-${name}`])
    expect(chartOf({ name }).spec).toMatchObject({
      version: expect.stringMatching(/^v?\d+\.\d+\.\d+$/) as string,
      failurePolicy: 'abort',
      backOffLimit: 5,
      createNamespace: true,
    })
    expect(chartOf({ name, version: '9.9.9' }).spec['version']).toBe('9.9.9')
  },
)

it('lets the spec override default values and the chart source', () => {
  const values = { persistence: { defaultClass: true }, more: [1] }
  expect(chartOf({ name: 'longhorn', values }).values).toEqual({
    persistence: { defaultClass: true, defaultClassReplicaCount: 1 },
    defaultSettings: { defaultReplicaCount: 1 },
    more: [1],
  })
  const oci = 'oci://registry.example/charts/longhorn'
  const { repo, chart, version } = chartOf({ name: 'longhorn', chart: oci }).spec
  expect([repo, chart, version]).toEqual([undefined, oci, '1.12.1'])
  expect(chartOf({ name: 'longhorn', chart: 'https://a.example/b.tgz' }).spec['version']).toBeUndefined()
})

it('puts objects that depend on a chart in separate files after it', () => {
  const files = manifestsFor(
    { name: 'metallb', pool: ['10.0.0.100-10.0.0.150'] },
    { name: 'cert-manager', email: 'a@example.com' },
  )
  expect(files.map(({ name }) => name)).toEqual([
    'metallb',
    'metallb-pool',
    'cert-manager',
    'cert-manager-issuers',
  ])
  const kinds = files.map(({ text }) =>
    parseAllDocuments(text).map((doc) => String((doc as { get: (key: string) => unknown }).get('kind'))),
  )
  expect(kinds).toEqual([
    ['HelmChart'],
    ['IPAddressPool', 'L2Advertisement'],
    ['HelmChart'],
    ['ClusterIssuer', 'ClusterIssuer'],
  ])
  expect(files[1]?.text).toContain('interfaces:\n    - eth0')
})

it('runs Traefik on host ports when no load balancer assigns Service addresses', () => {
  const valuesWith = (disable: string[], ...more: readonly AddonSpec[]): unknown => {
    const spec = buildSpec({ addons: [{ name: 'traefik' }, ...more], options: { disable } })
    const [file] = desiredManifests(buildPlannerInput({ hosts: [buildHost({ name: 'one' })], spec }).input)
    return parse(String((parse(file?.text ?? '') as Chart).spec['valuesContent']))
  }
  const onHosts = {
    ports: { web: { hostPort: 80 }, websecure: { hostPort: 443 } },
    service: { spec: { type: 'ClusterIP' } },
  }
  expect(valuesWith(['servicelb'])).toMatchObject(onHosts)
  expect(valuesWith(['servicelb'], { name: 'metallb' })).not.toHaveProperty('ports')
  expect(valuesWith([])).toMatchObject({ service: { spec: { externalTrafficPolicy: 'Local' } } })
})

it('disables the k3s components that an add-on replaces, and opens its ports between nodes', () => {
  const spec = buildSpec({ addons: [{ name: 'metallb' }], options: { disable: ['traefik', 'servicelb'] } })
  expect(k3sOptionsFor(spec, 'server')['disable']).toEqual(['traefik', 'servicelb'])
  expect(k3sOptionsFor(buildSpec({ addons: [{ name: 'traefik' }] }), 'server')['disable']).toEqual([
    'traefik',
  ])
  expect(k3sOptionsFor(spec, 'agent')['disable']).toBeUndefined()
  const forAddons = clusterPorts(spec, 'agent').filter(({ why }) => why.code === 'port.addon')
  expect(forAddons.map(({ from, proto, ports }) => ({ from, proto, ports }))).toEqual([
    { from: 'nodes', proto: 'tcp', ports: [7946] },
    { from: 'nodes', proto: 'udp', ports: [7946] },
  ])
})

it.each([
  ['agents', 'DoesNotExist'],
  ['servers', 'Exists'],
  ['all', undefined],
] as const)('schedules Traefik on the hosts where its ports are open: %s', (on, operator) => {
  const spec = buildSpec({
    addons: [{ name: 'traefik' }],
    firewall: { admins: ['10.0.0.0/24'], expose: [{ ports: ['ingress'], to: 'anyone', on }] },
  })
  const [file] = desiredManifests(buildPlannerInput({ hosts: [buildHost({ name: 'one' })], spec }).input)
  expect(/control-plane\s+operator: (\w+)/.exec(file?.text ?? '')?.[1]).toBe(operator)
})

it('serves a cached chart from the servers under a name that includes its hash', () => {
  const addon = { name: 'metallb', chart: `sha256:${'ab'.repeat(32)}` }
  expect(manifestsFor(addon)[0]?.chart).toBe('ab'.repeat(32))
  expect(chartOf(addon).spec['chart']).toBe(
    'https://%{KUBERNETES_API}%/static/charts/drover-metallb.abababababababab.tgz',
  )
})

it("adds Drover's alerts and dashboard to monitoring, with their discovery labels", () => {
  const [, board] = manifestsFor({ name: 'monitoring' })
  expect(board?.text.split('---\n').map((text): unknown => parse(text))).toMatchObject([
    {
      kind: 'PrometheusRule',
      metadata: { namespace: 'monitoring', labels: { release: 'drover-monitoring' } },
    },
    { kind: 'ConfigMap', metadata: { labels: { grafana_dashboard: '1' } } },
  ])
})
