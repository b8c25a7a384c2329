import { mkdirSync, writeFileSync } from 'node:fs'
import { EMPTY_MANIFEST, manifestPath, MANIFESTS_DIR, textDigest, renderManifest } from '@drover/protocol'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt } from '@drover/test/contracts/step/step-case.ts'
import { expect, it } from 'vitest'
import { createManifestsReader } from './manifests.ts'

const fresh = createPreparedHostFactory()

type Table = readonly Readonly<Record<string, string>>[]

const tableOf = (rows: Table): string => {
  const names = [...new Set(rows.flatMap((row) => Object.keys(row)))]
  return JSON.stringify({
    kind: 'Table',
    columnDefinitions: names.map((name) => ({ name })),
    rows: rows.map((row) => ({ cells: names.map((name) => row[name]) })),
  })
}

/** The fake API server's responses, keyed by path suffix. */
type ApiResponses = Readonly<Record<string, Table | object | string>>

const readStatus = async (
  text: string,
  responses: ApiResponses,
  read = createManifestsReader(),
): Promise<unknown> => {
  const name = 'apps'
  const root = await fresh('manifests.set')
  mkdirSync(`${root}${MANIFESTS_DIR}`, { recursive: true })
  writeFileSync(`${root}${manifestPath(name)}`, text)
  writeFileSync(`${root}${MANIFESTS_DIR}/coredns.yaml`, text)
  const host = fakeHostAt(root, ({ url }) => {
    const path = new URL(url).pathname
    const found =
      Object.entries(responses).find(([end]) => path.endsWith(end) || url.endsWith(end))?.[1] ?? []
    if (typeof found === 'string') return { status: 200, body: found }
    return { status: 200, body: Array.isArray(found) ? tableOf(found) : JSON.stringify(found) }
  })
  return (await read(host))[name]
}

const APPS = renderManifest({ charts: [], pods: ['default/web-'] }, 'kind: Deployment\n')
const CHART = renderManifest({ charts: ['kube-system/apps'], pods: ['apps/'] }, 'kind: HelmChart\n')
const applied = (text: string): ApiResponses => ({
  '/addons': [{ Name: 'drover-apps', Checksum: textDigest(text) }],
})
const web = (ready: string, status: string): Table => [
  { Name: 'other-1', Ready: '0/1', Status: 'Error' },
  { Name: 'web-1', Ready: ready, Status: status },
]
const ready = { applied: true, ready: true, said: null }
const notReady = (message: string | null): object => ({ applied: true, ready: false, said: message })

it('reports a manifest as ready once k3s has applied its checksum and its pods are ready', async () => {
  expect(await readStatus(APPS, { ...applied(APPS), '/pods': web('1/1', 'Running') })).toEqual({
    sha256: textDigest(APPS),
    changed: false,
    ...ready,
  })
  expect(await readStatus(APPS, { ...applied(APPS), '/pods': web('1/2', 'Running') })).toMatchObject(
    notReady('default/web-1: Running'),
  )
  expect(await readStatus(APPS, { ...applied(APPS), '/pods': [] })).toMatchObject(
    notReady('default/web has no pods yet'),
  )
})

it("reports why a pod isn't ready from the pod's status", async () => {
  const waiting = { reason: 'ErrImageNeverPull', message: 'x is not there' }
  const pod = { status: { containerStatuses: [{ ready: false, state: { waiting } }] } }
  expect(
    await readStatus(APPS, {
      ...applied(APPS),
      '/pods': web('0/1', 'ErrImageNeverPull'),
      '/pods/web-1': pod,
    }),
  ).toMatchObject(notReady('default/web-1: ErrImageNeverPull: x is not there'))
})

it("reports why k3s hasn't applied a manifest, and whether it was edited", async () => {
  const failed = {
    items: [
      {
        type: 'Warning',
        reason: 'ParseManifestFailed',
        message: 'no YAML',
        metadata: { resourceVersion: '7' },
      },
    ],
  }
  expect(
    await readStatus(APPS.replace('Deployment', 'Pod'), { ...applied(APPS), '/events': failed }),
  ).toMatchObject({
    changed: true,
    applied: false,
    ready: false,
    said: 'no YAML',
  })
  expect(await readStatus('x'.repeat(2_000_000), {})).toMatchObject({ changed: true, applied: false })
})

it('a Helm chart is reported as ready only once its install job has completed and its pods run', async () => {
  const job = (completions: string): ApiResponses => ({
    ...applied(CHART),
    '/jobs': [{ Name: 'helm-install-apps', Completions: completions }],
  })
  const pods = [{ Name: 'a', Ready: '1/1', Status: 'Running' }]
  expect(await readStatus(CHART, { ...job('1/1'), '/apps/pods': pods })).toMatchObject(ready)
  expect(await readStatus(CHART, { ...job('0/1'), '/apps/pods': pods })).toMatchObject(
    notReady('kube-system/helm-install-apps has no pods yet'),
  )
  const failed = [{ Name: 'helm-install-apps', Completions: '0/1', Status: 'Failed' }]
  expect(await readStatus(CHART, { ...applied(CHART), '/jobs': failed })).toMatchObject(
    notReady('k3s has tried to install chart apps in vain and given up: change its version or values'),
  )
  const running = [{ Name: 'helm-install-apps-x', Ready: '1/1', Status: 'Running' }]
  expect(await readStatus(CHART, { ...job('0/1'), '/kube-system/pods': running })).toMatchObject(
    notReady('chart apps is being installed'),
  )
})

it('an add-on whose manifest was emptied counts as removed once its chart and pods are gone', async () => {
  const empty = applied(EMPTY_MANIFEST)
  expect(await readStatus(EMPTY_MANIFEST, empty)).toMatchObject(ready)
  expect(await readStatus(EMPTY_MANIFEST, { ...empty, '/v1/pods': [{ Name: 'speaker' }] })).toMatchObject(
    notReady('pod speaker is still there'),
  )
  const deleting = [{ Name: 'helm-delete-drover-apps-x', Ready: '1/1', Status: 'Running' }]
  const charts = { ...empty, '/helmcharts': [{ Name: 'drover-apps' }] }
  expect(await readStatus(EMPTY_MANIFEST, { ...charts, '/kube-system/pods': deleting })).toMatchObject(
    notReady('chart drover-apps is being uninstalled'),
  )
})

it("helm's error is still reported after its pod is deleted, until a new install job starts", async () => {
  const read = createManifestsReader()
  const job = (Selector: string, Status: string): ApiResponses => ({
    ...applied(CHART),
    '/jobs': [{ Name: 'helm-install-apps', Completions: '0/1', Status, Selector }],
  })
  const pods = { '/pods': [{ Name: 'helm-install-apps-x', Ready: '0/1', Status: 'Error' }] }
  const harmless = '+ helm repo remove stable\nError: no repositories configured\n+ true\n++ helm ls\n'
  const log = `${harmless}+ helm install apps\nError: INSTALLATION FAILED: no chart version found\nfor apps-9.9.9\n+ exit\n`
  const message = notReady('helm says: INSTALLATION FAILED: no chart version found for apps-9.9.9')
  expect(await readStatus(CHART, { ...job('uid=1', 'Running'), ...pods, '/log': log }, read)).toMatchObject(
    message,
  )
  expect(await readStatus(CHART, job('uid=1', 'Failed'), read)).toMatchObject(message)
  expect(
    await readStatus(CHART, { ...job('uid=2', 'Running'), ...pods, '/log': harmless }, read),
  ).toMatchObject(notReady('kube-system/helm-install-apps-x: Error'))
})

it('reports a chart as not ready when its latest release failed, even if the job succeeded', async () => {
  const responses = (deployed: string): ApiResponses => ({
    ...applied(CHART),
    '/jobs': [{ Name: 'helm-install-apps', Completions: '1/1' }],
    '/apps/pods': [{ Name: 'a', Ready: '1/1', Status: 'Running' }],
    failed: [{ Name: 'sh.helm.release.v1.apps.v9' }],
    deployed: [{ Name: `sh.helm.release.v1.apps.${deployed}` }],
  })
  expect(await readStatus(CHART, responses('v8'))).toMatchObject({ ready: false })
  expect(await readStatus(CHART, responses('v10'))).toMatchObject(ready)
})
