import { mkdirSync, writeFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import {
  EMPTY_MANIFEST,
  manifestPath,
  MANIFESTS_DIR,
  renderManifest,
  type ReportedFacts,
  textDigest,
} from '@drover/protocol'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt } from '@drover/test/contracts/step/step-case.ts'
import { expect, it } from 'vitest'
import type { HostWriter } from '../../host/host.ts'
import { saveWorkingCopy, restoreWorkingCopy } from '../../steps/kubernetes/charts.ts'
import { createManifestsReader, readManifests } from './manifests.ts'

const fresh = createPreparedHostFactory()

/** The fake API server's responses, by a pattern for the URL; the first match counts. A number is a status. */
type Responses = Readonly<Record<string, object | string | number>>

const APPS = renderManifest({ charts: [], pods: ['default/web-'] }, 'kind: Deployment\n')
const chartFile = (body: string): string =>
  renderManifest({ charts: ['kube-system/drover-apps'], pods: ['apps/'] }, body)
const CHART = chartFile('kind: HelmChart\n')

const hostWith = async (
  text: string,
  responses: Responses,
  { name = 'apps', root = '' } = {},
): Promise<HostWriter> => {
  const folder = root || (await fresh('manifests.set'))
  mkdirSync(`${folder}${MANIFESTS_DIR}`, { recursive: true })
  writeFileSync(`${folder}${manifestPath(name)}`, text)
  writeFileSync(`${folder}${MANIFESTS_DIR}/coredns.yaml`, text)
  const columnDefinitions = [{ name: 'Name' }, { name: 'Checksum' }]
  const addons = { kind: 'Table', columnDefinitions, rows: [{ cells: [`drover-${name}`, textDigest(text)] }] }
  const all = Object.entries({ '/addons\\?': addons, ...responses })
  return fakeHostAt(folder, ({ url }) => {
    const found = all.find(([pattern]) => new RegExp(pattern).test(decodeURIComponent(url)))?.[1] ?? 404
    if (typeof found === 'number') return { status: found, body: '' }
    return { status: 200, body: typeof found === 'string' ? found : JSON.stringify(found) }
  })
}

const readStatus = async (
  text: string,
  responses: Responses,
  read = readManifests,
): Promise<ReportedFacts['manifests'][string] | undefined> =>
  (await read(await hostWith(text, responses)))['apps']

const ready = { applied: true, ready: true, said: null }
const notReady = (message: string): object => ({ applied: true, ready: false, said: message })

const NOW = '2100-01-01T00:00:00Z'
const OWNED = { 'meta.helm.sh/release-name': 'drover-apps', 'meta.helm.sh/release-namespace': 'apps' }
const selector = { matchLabels: { app: 'web' } }
const condition = (type: string, status = 'True'): object => ({ conditions: [{ type, status }] })
const table = (...all: readonly object[]): object => ({
  rows: all.map((metadata) => ({ object: { metadata } })),
})

const workload = (status: object = {}, annotations: object = OWNED): object => ({
  metadata: {
    name: 'web',
    namespace: 'other',
    generation: 2,
    annotations,
    labels: { 'helm.sh/chart': 'my-web-1.2.3' },
  },
  spec: { selector },
  status: { observedGeneration: 2, replicas: 1, updatedReplicas: 1, availableReplicas: 1, ...status },
})
const pod = (name: string, phase: string, metadata: object = {}): object => ({
  metadata: { name, namespace: 'other', ...metadata },
  spec: { nodeName: 'two' },
  status: { phase },
})
const job = (status: object, { uid = '1', version = '1.2.3', creationTimestamp = NOW } = {}): object => {
  const env = [{ name: 'VERSION', value: version }, { name: 'REPO' }, { name: 'CHART', value: 'web' }]
  const metadata = { name: 'job', namespace: 'kube-system', uid, creationTimestamp }
  return { metadata, spec: { selector, template: { spec: { containers: [{ env }] } } }, status }
}
const revision = (version: string, status: string): object => ({
  name: `v${version}`,
  namespace: 'apps',
  creationTimestamp: NOW,
  labels: { version, status },
})

const INSTALLED: Responses = {
  '/helmcharts/drover-apps': {
    metadata: { name: 'drover-apps', namespace: 'kube-system' },
    spec: { chart: 'web', version: '1.2.3', targetNamespace: 'apps', valuesContent: 'a: 1' },
  },
  '/chart-values-': { data: { values: btoa('a: 1') } },
  '/jobs/helm-install-': job(condition('Complete')),
  '/secrets\\?': table(revision('1', 'deployed')),
}
const DEPLOYMENTS = '/v1/deployments\\?'
const withDeployment = (status: object): Responses => ({
  ...INSTALLED,
  [DEPLOYMENTS]: { items: [workload(status)] },
})

it("reports a manifest as ready once k3s has applied it and its workloads are available, else with the pod's error", async () => {
  expect(await readStatus(APPS, { '/deployments/web': workload() })).toEqual({
    sha256: textDigest(APPS),
    changed: false,
    ...ready,
  })
  expect(await readStatus(APPS, {})).toMatchObject(notReady("workload default/web doesn't exist"))
  const waiting = { reason: 'ErrImageNeverPull', message: 'x is not there' }
  const pods = [
    pod('evicted', 'Failed'),
    pod('leaving', 'Running', { deletionTimestamp: NOW }),
    pod('new', 'Pending'),
  ]
  expect(
    await readStatus(APPS, {
      '/statefulsets/web': workload({ availableReplicas: 0 }),
      '/pods\\?': { items: pods },
      '/pods/new': { status: { containerStatuses: [{ state: { waiting } }] } },
    }),
  ).toMatchObject(notReady('other/new: ErrImageNeverPull: x is not there'))
})

it("reports why k3s hasn't applied a manifest, and whether it was edited", async () => {
  const event = {
    type: 'Warning',
    reason: 'ParseManifestFailed',
    message: 'no YAML',
    metadata: { resourceVersion: '7' },
  }
  const responses = { '/addons\\?': {}, '/events': { items: [event] } }
  expect(await readStatus(APPS.replace('Deployment', 'Pod'), responses)).toMatchObject({
    changed: true,
    applied: false,
    ready: false,
    said: 'no YAML',
  })
  expect(await readStatus('x'.repeat(5_000_000), responses)).toMatchObject({ changed: true, applied: false })
})

it.each<[string, Responses, object]>([
  ['has no workloads', INSTALLED, ready],
  [
    'has a workload in another namespace',
    withDeployment({}),
    { ...ready, chart: { installed: true, version: '1.2.3' } },
  ],
  [
    "stands beside another's broken workload",
    { ...INSTALLED, [DEPLOYMENTS]: { items: [workload({ availableReplicas: 0 }, {})] } },
    ready,
  ],
  [
    'has a rollout that has not begun',
    withDeployment({ observedGeneration: 1 }),
    notReady("Deployment other/web: its rollout hasn't started"),
  ],
  [
    'still runs a pod of the old revision',
    withDeployment({ replicas: 2 }),
    notReady('Deployment other/web: its pods are being replaced'),
  ],
  [
    "has the old version's job",
    { ...INSTALLED, '/jobs/helm-install-': job(condition('Complete'), { version: '1.0.0' }) },
    { ready: false },
  ],
  [
    "has the old values' job",
    { ...INSTALLED, '/chart-values-': { data: { values: btoa('a: 0') } } },
    { ready: false },
  ],
  ["can't list its workloads", { ...INSTALLED, [DEPLOYMENTS]: 500 }, { ready: false }],
  [
    'has a broken workload on the second page',
    {
      ...INSTALLED,
      'continue=2': { items: [workload({ availableReplicas: 0 })] },
      [DEPLOYMENTS]: { metadata: { continue: '2' }, items: [] },
    },
    notReady('Deployment other/web: 0/1 pods are available'),
  ],
])('judges a chart that %s', async (_what, responses, status) => {
  expect(await readStatus(CHART, responses)).toMatchObject(status)
})

it.each([
  ['Unknown', true],
  ['False', false],
])('a DaemonSet that lacks a pod on a Node whose Ready is %s is ready: %s', async (node, isReady) => {
  const daemons = workload({ desiredNumberScheduled: 2, updatedNumberScheduled: 2, numberAvailable: 1 })
  const responses = {
    '/v1/daemonsets\\?': { items: [daemons] },
    '/pods\\?': { items: [pod('a', 'Running')] },
    '/nodes/two': { status: condition('Ready', node) },
  }
  expect((await readStatus(CHART, { ...INSTALLED, ...responses }))?.ready).toBe(isReady)
})

it("Helm's error is still reported after its pod is deleted, until a new job starts", async () => {
  const read = createManifestsReader(() => 0)
  const withJob = (one: object): Responses => ({
    ...INSTALLED,
    '/secrets\\?': table(),
    '/jobs/helm-install-': one,
  })
  const pods = { '/pods\\?': { items: [pod('x', 'Running')] } }
  const harmless = '+ helm repo remove stable\nError: no repositories configured\n+ true\n++ helm ls\n'
  const log = `${harmless}+ helm install apps\nError: no chart version found\nfor apps-9.9.9\n+ exit\n`
  const message = notReady('Helm: no chart version found for apps-9.9.9')
  expect(await readStatus(CHART, { ...withJob(job({})), ...pods, '/log': log }, read)).toMatchObject(message)
  expect(await readStatus(CHART, withJob(job(condition('Failed'))), read)).toMatchObject({
    ...message,
    chart: { installed: false, failed: { job: '1', isStale: false } },
  })
  expect(
    await readStatus(CHART, { ...withJob(job({}, { uid: '2' })), ...pods, '/log': harmless }, read),
  ).toMatchObject(notReady('other/x: Running, but not ready'))
})

it("reports a failed revision with Helm's reason although its job succeeded, and whether it is older than the file", async () => {
  const record = gzipSync(JSON.stringify({ info: { description: 'hook "a" failed' } })).toString('base64')
  const failed = (more: object): Responses => ({
    ...INSTALLED,
    '/secrets\\?': table(revision('9', 'deployed'), { ...revision('10', 'failed'), ...more }),
    '/secrets/v10': { data: { release: btoa(record) } },
  })
  expect(await readStatus(CHART, failed({}))).toMatchObject({
    ...notReady('Helm: hook "a" failed'),
    chart: { failed: { isStale: false } },
  })
  expect(
    (await readStatus(CHART, failed({ creationTimestamp: '2020-01-01T00:00:00Z' })))?.chart?.failed?.isStale,
  ).toBe(true)
})

it('an emptied manifest counts as removed once its chart and running pods are gone, also those of Traefik', async () => {
  expect(
    await readStatus(EMPTY_MANIFEST, { '/pods\\?': { items: [pod('hook', 'Succeeded')] } }),
  ).toMatchObject(ready)
  expect(await readStatus(EMPTY_MANIFEST, INSTALLED)).toMatchObject(
    notReady('Helm is uninstalling its chart'),
  )
  const left = { 'instance=drover-traefik-ingress': { items: [pod('a', 'Running')] } }
  expect(await readManifests(await hostWith(EMPTY_MANIFEST, left, { name: 'traefik' }))).toMatchObject({
    traefik: notReady('pod other/a is still there'),
  })
})

it('a HelmChart that outlives its release and its job is reported with the command that makes k3s try again', async () => {
  const metadata = {
    name: 'drover-apps',
    namespace: 'kube-system',
    deletionTimestamp: '2026-01-01T00:00:00Z',
  }
  const leaving = { '/helmcharts/drover-apps': { metadata, spec: {} } }
  expect(await readStatus(EMPTY_MANIFEST, leaving)).toMatchObject({
    said: expect.stringContaining(
      'kubectl -n kube-system annotate helmchart drover-apps --overwrite',
    ) as string,
  })
  expect(await readStatus(EMPTY_MANIFEST, { ...INSTALLED, ...leaving })).toMatchObject(
    notReady('Helm is uninstalling its chart'),
  )
})

const named = (name: string, status: object = {}): object => ({
  ...workload(status),
  metadata: { name, namespace: 'apps', annotations: OWNED },
})
const PLUGIN = named('longhorn-csi-plugin')

it.each([
  [
    [],
    [],
    "Longhorn hasn't deployed its CSI driver yet; to see why: kubectl -n apps logs deployment/longhorn-driver-deployer",
  ],
  [
    [PLUGIN],
    [named('csi-attacher', { availableReplicas: 0 })],
    'Deployment apps/csi-attacher: 0/1 pods are available',
  ],
  [[PLUGIN], [named('csi-attacher')], null],
])(
  'Longhorn is ready only with the CSI driver that it deploys itself: %#',
  async (daemonSets, deployments, said) => {
    const responses = {
      ...INSTALLED,
      [DEPLOYMENTS]: { items: [named('longhorn-driver-deployer')] },
      '/daemonsets.*=longhorn-manager': { items: daemonSets },
      '/deployments.*=longhorn-manager': { items: deployments },
    }
    expect(await readStatus(CHART, responses)).toMatchObject({ ready: said === null, said })
  },
)

it.each([
  ['false', true],
  ['true', undefined],
])('Longhorn with its deletion flag at %s is locked: %s', async (value, locked) => {
  const host = await hostWith(CHART, { '/deleting-confirmation-flag': { value } }, { name: 'longhorn' })
  expect((await readManifests(host))['longhorn']?.chart?.locked).toBe(locked)
})

const CLAIM = { name: 'data', creationTimestamp: '2020-01-01T00:00:00Z' }
const storageOf = (volumes: object[], volumeClaimTemplates: object[] = []): Responses => ({
  '/deployments/web': { spec: { volumeClaimTemplates, template: { spec: { volumes } } } },
})
const OWN_CLAIM = { '/persistentvolumeclaims': table({ ...CLAIM, annotations: OWNED }) }

it('reports that a failed change may have migrated data only if a release with a claim runs other software', async () => {
  const mayHaveMigrated = async (fields: string, responses: Responses): Promise<boolean> => {
    const changed = chartFile(`spec:\n  ${fields}\n`)
    const root = await fresh('manifests.set')
    const before = await hostWith(chartFile('spec:\n  version: 1.0.0\n'), INSTALLED, { root })
    await saveWorkingCopy(before, { name: 'apps', sha256: textDigest(changed) })
    const broken = { ...withDeployment({ availableReplicas: 0 }), ...responses }
    const { chart } = (await readManifests(await hostWith(changed, broken, { root })))['apps'] ?? {}
    expect(chart?.changedAt).toBeDefined()
    return chart?.mayHaveMigrated === true
  }
  for (const responses of [OWN_CLAIM, storageOf([], [{}]), storageOf([{ persistentVolumeClaim: {} }])])
    expect(await mayHaveMigrated('version: 2.0.0', responses)).toBe(true)
  expect(await mayHaveMigrated('version: 2.0.0', { '/persistentvolumeclaims': table(CLAIM) })).toBe(false)

  const record = (content: object): object => ({
    data: { release: btoa(gzipSync(JSON.stringify(content)).toString('base64')) },
  })
  const WORKING = 'apiVersion: apps/v1\nreplicas: 1\n- image: "db:16"'
  const afterValues = (changed: object | number): Promise<boolean> =>
    mayHaveMigrated('version: 1.0.0\n  valuesContent: |\n    version: 2', {
      ...OWN_CLAIM,
      '/secrets\\?': table(
        { ...revision('1', 'superseded'), creationTimestamp: CLAIM.creationTimestamp },
        revision('2', 'deployed'),
      ),
      '/secrets/v1': record({ manifest: WORKING }),
      '/secrets/v2': typeof changed === 'number' ? changed : record(changed),
    })
  expect(await afterValues({ manifest: WORKING.replace('db:16', 'db:17') })).toBe(true)
  expect(await afterValues({ manifest: `${WORKING}\nspec: { "postgresVersion": 17 }` })).toBe(true)
  expect(await afterValues({ manifest: WORKING, hooks: [{ manifest: 'image: migrate:2' }] })).toBe(true)
  expect(await afterValues(404)).toBe(true)
  const harmless = `${WORKING.replace('replicas: 1', 'replicas: 2')}\napiVersion: v1\nimagePullPolicy: Always`
  expect(await afterValues({ manifest: harmless })).toBe(false)
})

it('offers a rollback only to a revision that worked, and not if it would delete a new volume claim', async () => {
  const changed = chartFile('kind: HelmChart # 2\n')
  const broken = withDeployment({ availableReplicas: 0 })
  const change = { name: 'apps', sha256: textDigest(changed) }
  const afterChange = async (before: Responses, after: Responses): Promise<HostWriter> => {
    const root = await fresh('manifests.set')
    await saveWorkingCopy(await hostWith(CHART, before, { root }), change)
    return hostWith(changed, after, { root })
  }
  const isOffered = async (host: HostWriter): Promise<boolean> =>
    (await readManifests(host))['apps']?.chart?.changedAt !== undefined
  const claims = {
    '/persistentvolumeclaims': table({ name: 'data', annotations: OWNED, creationTimestamp: NOW }),
  }
  expect(await isOffered(await afterChange(broken, broken))).toBe(false)
  expect(await isOffered(await afterChange(INSTALLED, { ...broken, ...claims }))).toBe(false)
  const host = await afterChange(INSTALLED, broken)
  expect(await isOffered(host)).toBe(true)
  await restoreWorkingCopy(host, { ...change, why: 'no image' })
  expect((await readManifests(host))['apps']).toMatchObject({
    sha256: textDigest(CHART),
    chart: { rolledBack: { sha256: change.sha256, said: 'no image' } },
  })
  await saveWorkingCopy(host, change)
  expect((await readManifests(host))['apps']?.chart?.rolledBack).toBeUndefined()
})

it.each([
  ['True', null],
  ['False', 'ClusterIssuer letsencrypt: invalidContact'],
])("cert-manager's issuers are ready only when cert-manager says so: %s", async (ready, said) => {
  const name = 'cert-manager-issuers'
  const columnDefinitions = [{ name: 'Name' }, { name: 'Ready' }, { name: 'Status' }]
  const clusterissuers = {
    kind: 'Table',
    columnDefinitions,
    rows: [{ cells: ['letsencrypt', ready, 'invalidContact'] }],
  }
  const host = await hostWith(renderManifest({ charts: [], pods: [] }, ''), { clusterissuers }, { name })
  expect((await readManifests(host))[name]).toMatchObject({ ready: said === null, said })
})
