import { gzipSync } from 'node:zlib'
import { INSPECTIONS } from '@drover/protocol/inspections'
import { expect, it } from 'vitest'
import type { HostReader } from '../../host/host.ts'
import { createKubeReader } from '../../host/kube.ts'
import { inspectCluster } from './index.ts'

type Revision = { readonly release: string; readonly version: number; readonly record: string }

const base64 = (bytes: Buffer): Buffer => Buffer.from(bytes.toString('base64'))

const revision = (release: string, version: number, manifest: string): Revision => {
  const json = JSON.stringify({ config: { password: 'hunter2' }, manifest })
  return { release, version, record: base64(base64(gzipSync(json))).toString() }
}

const secretNameOf = ({ release, version }: Revision): string =>
  `sh.helm.release.v1.${release}.v${String(version)}`

const hostAnswering = (answer: (url: string) => string | undefined): HostReader => {
  const kube = createKubeReader(async ({ url, maxBytes }) => {
    const body = answer(decodeURIComponent(url))
    return body === undefined ? { status: 503, body: '' } : { status: 200, body: body.slice(0, maxBytes) }
  })
  return { kube } as unknown as HostReader
}

const inspectReleases = async (revisions: readonly Revision[]) => {
  const rows = revisions.map((one) => {
    const labels = { name: one.release, version: String(one.version) }
    return { object: { metadata: { name: secretNameOf(one), namespace: 'shop', labels } } }
  })
  const host = hostAnswering((url) => {
    if (url.endsWith('/api/v1/secrets?labelSelector=owner=helm,status=deployed'))
      return JSON.stringify({ rows })
    const found = revisions.find((one) => url.endsWith(`/namespaces/shop/secrets/${secretNameOf(one)}`))
    return found && JSON.stringify({ data: { release: found.record } })
  })
  const apis = [
    { apiVersion: 'batch/v1beta1', kinds: [] },
    { apiVersion: 'policy/v1beta1', kinds: ['PodDisruptionBudget'] },
  ]
  return INSPECTIONS['helm-objects'].report.parse(await inspectCluster(host, 'helm-objects', { apis }))
}

const cronJob = (name: string): string =>
  `---\n# Source: web/templates/job.yaml\napiVersion: batch/v1beta1\nkind: CronJob\nmetadata:\n  name: ${name}\n`

it('only the newest deployed revision counts, and only the names of its objects are reported', async () => {
  const secret = '---\napiVersion: v1\nkind: Secret\nmetadata: { name: login }\nstringData: { a: hunter2 }\n'
  expect(
    await inspectReleases([
      revision('web', 9, cronJob('old')),
      revision('web', 10, secret + cronJob('report')),
      { release: 'torn', version: 1, record: 'bm90IGd6aXA=' },
    ]),
  ).toEqual({
    objects: [
      { namespace: 'shop', release: 'web', apiVersion: 'batch/v1beta1', kind: 'CronJob', name: 'report' },
    ],
    omitted: 0,
    unread: ['shop/torn'],
  })
})

it.each([
  [
    'quotes and comments',
    'kind: "CronJob" # x\napiVersion: \'batch/v1beta1\'\nmetadata:\n  # y\n  name: "a"\n',
    ['a'],
  ],
  [
    'a label called name',
    'apiVersion: batch/v1beta1\nkind: CronJob\nmetadata:\n  labels:\n    name: b\n  name: a\n',
    ['a'],
  ],
  [
    'an indented document',
    '  apiVersion: batch/v1beta1\r\n  kind: CronJob\r\n  metadata:\r\n    name: a\r\n',
    ['a'],
  ],
  ['flow style', 'apiVersion: batch/v1beta1\nkind: CronJob\nmetadata: { namespace: b, name: a }\n', ['a']],
  ['JSON', '# Source: x\n{"apiVersion":"batch/v1beta1","kind":"CronJob","metadata":{"name":"a"}}\n', ['a']],
  [
    'a reference to an old API',
    'spec:\n  ref:\n    apiVersion: batch/v1beta1\n    kind: CronJob\napiVersion: v1\nkind: X\n',
    [],
  ],
  ['another kind', 'apiVersion: policy/v1beta1\nkind: Eviction\nmetadata: { name: a }\n', []],
])('reads a manifest with %s', async (_title, manifest, names) => {
  const { objects } = await inspectReleases([revision('web', 1, manifest)])
  expect(objects.map(({ name }) => name)).toEqual(names)
})

it("a release with many objects doesn't hide the other releases", async () => {
  const many = revision('many', 1, cronJob('x'.repeat(253)).repeat(500))
  const { objects, omitted } = await inspectReleases([many, revision('web', 1, cronJob('report'))])
  expect(objects.map(({ release }) => release)).toContain('web')
  expect(objects.length + omitted).toBe(501)
})

it('deprecated requests are found in metrics of any usual size, once for each resource', async () => {
  const metric = 'apiserver_requested_deprecated_apis'
  const metrics = `${'# filler\n'.repeat(600_000)}# TYPE ${metric} gauge
${metric}{group="",removed_release="",resource="endpoints",subresource="",version="v1"} 1
${metric}{group="networking.k8s.io",removed_release="1.37",resource="servicecidrs",subresource="",version="v1beta1"} 1
${metric}{group="networking.k8s.io",removed_release="1.37",resource="servicecidrs",subresource="status",version="v1beta1"} 1
`
  const host = hostAnswering((url) => (url.endsWith('/metrics') ? metrics : undefined))
  expect(await inspectCluster(host, 'deprecated-requests', {})).toEqual({
    requests: [
      { apiVersion: 'networking.k8s.io/v1beta1', resource: 'servicecidrs', removedIn: '1.37' },
      { apiVersion: 'v1', resource: 'endpoints', removedIn: '' },
    ],
  })
})

it("a CRD is reported with its Helm release, and its objects that aren't from k3s's Traefik", async () => {
  const annotations = { 'meta.helm.sh/release-name': 'envoy', 'helm.sh/resource-policy': 'keep' }
  const versions = [
    { name: 'v1alpha1', served: false },
    { name: 'v1', served: true },
  ]
  const host = hostAnswering((url) => {
    if (url.endsWith('/customresourcedefinitions/routes.example.org')) {
      const spec = { group: 'example.org', names: { plural: 'routes' }, versions }
      return JSON.stringify({ metadata: { name: 'routes.example.org', annotations }, spec })
    }
    const items = ['web', 'api'].map((name) => ({ metadata: { name, namespace: 'shop' } }))
    const list = '/apis/example.org/v1/routes?labelSelector=app.kubernetes.io/instance!=traefik-kube-system'
    return url.includes(list) ? JSON.stringify({ items }) : undefined
  })
  expect(await inspectCluster(host, 'crd-use', { names: ['routes.example.org'] })).toEqual({
    crds: [{ name: 'routes.example.org', release: 'envoy', isKept: true, count: 2, first: 'shop/web' }],
  })
})

it.each([
  ['crd-use', { names: ['routes.example.org'] }],
  ['deprecated-requests', {}],
  ['helm-objects', { apis: [] }],
])("%s fails if the API doesn't answer, and isn't reported as empty", async (topic, params) => {
  await expect(
    inspectCluster(
      hostAnswering(() => undefined),
      topic,
      params,
    ),
  ).rejects.toThrow(/Kubernetes API/)
})
