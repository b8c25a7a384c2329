// Which objects of Drover's manifests take a claim along when they are deleted, on a real API server.
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { inspectCluster } from '../../../packages/agent/src/inventory/inspections/index.ts'
import { startCluster, type TestCluster } from '../../kit/kubernetes/cluster.ts'
import { defineCustomResources } from '../../kit/kubernetes/custom-resources.ts'
import { hasKubernetes } from '../../kit/kubernetes/programs.ts'
import { helmChart } from './helm-objects.ts'
import { runTwice } from './run-twice.ts'

const STORE = fileURLToPath(new URL('../../fixtures/charts/store', import.meta.url))

const fromFile = (name: string) => ({
  'objectset.rio.cattle.io/owner-gvk': 'k3s.cattle.io/v1, Kind=Addon',
  'objectset.rio.cattle.io/owner-name': `drover-${name}`,
})
const OF_RELEASE = { 'meta.helm.sh/release-name': 'drover-db', 'meta.helm.sh/release-namespace': 'default' }

const claim = (name: string, metadata: object, volumeName = name): object => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name, namespace: 'default', ...metadata },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, volumeName },
})

describe.runIf(hasKubernetes('the holders of claims'))('the holders of claims', () => {
  let cluster: TestCluster
  beforeAll(async () => {
    cluster = await startCluster(['one'])
    await defineCustomResources(cluster, ['HelmChart', 'Volume'])
  })
  afterAll(() => cluster.stop())

  it('are its own manifest, its namespace, its release, its owners and their definitions', async () => {
    const annotations = Object.entries(fromFile('crds')).map((pair) => pair.join('=').replace(' ', ''))
    await cluster.kubectl(`annotate crd volumes.longhorn.io ${annotations.join(' ')}`)
    await cluster.apply([
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop', annotations: fromFile('apps') } },
      {
        apiVersion: 'helm.cattle.io/v1',
        kind: 'HelmChart',
        metadata: { name: 'drover-db', namespace: 'kube-system', annotations: fromFile('db') },
        spec: { targetNamespace: 'default' },
      },
      {
        apiVersion: 'longhorn.io/v1beta2',
        kind: 'Volume',
        metadata: { name: 'main', namespace: 'default', annotations: OF_RELEASE },
      },
    ])
    const { uid } =
      (await cluster.get('/apis/longhorn.io/v1beta2/namespaces/default/volumes/main'))?.metadata ?? {}
    await cluster.apply([
      claim('own', { annotations: fromFile('apps') }),
      claim('inside', { namespace: 'shop' }),
      claim('of-release', { annotations: OF_RELEASE }),
      claim('owned', {
        ownerReferences: [{ apiVersion: 'longhorn.io/v1beta2', kind: 'Volume', name: 'main', uid }],
      }),
      claim('unbound', { annotations: fromFile('apps') }, ''),
      claim('unrelated', {}),
    ])
    const chart = { file: 'db', kind: 'HelmChart', namespace: 'kube-system', name: 'drover-db' }
    const definition = { file: 'crds', kind: 'CustomResourceDefinition', name: 'volumes.longhorn.io' }
    const params = { files: ['apps', 'db', 'crds'] }
    expect(await inspectCluster(cluster.hostOf('one').host, 'claim-holders', params)).toMatchObject({
      claims: [
        { claim: 'default/of-release', holders: [chart] },
        { claim: 'default/own', holders: [{ file: 'apps', kind: 'PersistentVolumeClaim', name: 'own' }] },
        { claim: 'default/owned', holders: [definition, chart] },
        { claim: 'shop/inside', holders: [{ file: 'apps', kind: 'Namespace', namespace: '', name: 'shop' }] },
      ],
    })
  })

  /** Installs the chart `store` as the add-on `name`, in a namespace of that name. */
  const install = async (name: string, values: string) => {
    const upgrade = (more: string) =>
      cluster.helm(`upgrade --install --create-namespace drover-${name} ${STORE} -n ${name} --set ${more}`)
    const chart = helmChart(`drover-${name}`, { targetNamespace: name }) as { metadata: object }
    await cluster.apply([{ ...chart, metadata: { ...chart.metadata, annotations: fromFile(name) } }])
    await upgrade(values)
    const { host, runStep } = cluster.hostOf('one')
    const path = `/api/v1/namespaces/${name}/persistentvolumeclaims`
    return {
      upgrade,
      uninstall: () => cluster.helm(`uninstall drover-${name} -n ${name}`),
      keep: (...discarded: string[]) =>
        runTwice(cluster, [`${path}/data`], () => runStep('volume.keep', { name, discarded })),
      remaining: async () =>
        (await cluster.list(path)).flatMap(({ metadata }) =>
          metadata.deletionTimestamp === undefined ? metadata.name : [],
        ),
      held: async () => {
        const report = await inspectCluster(host, 'claim-holders', { files: [name] })
        return (report as { claims: { claim: string }[] }).claims.map((one) => one.claim)
      },
    }
  }

  it('Helm deletes a claim that new values no longer render', async () => {
    const release = await install('plain', 'claims={data,logs}')
    await release.upgrade('claims={logs}')
    expect(await release.remaining()).toEqual(['logs'])
  })

  it('after volume.keep, a claim survives later changes unless it is discarded, and can be rendered again', async () => {
    const release = await install('kept', 'claims={data,logs,cache}')
    await release.keep()
    await release.upgrade('claims={data,logs,cache},note=changed')
    await release.keep('kept/cache')
    await release.upgrade('claims={logs}')
    expect(await release.remaining()).toEqual(['data', 'logs'])
    await release.upgrade('claims={data}')
    expect(await release.remaining()).toEqual(['data', 'logs'])
  })

  it('volume.keep keeps the custom resource that owns a claim', async () => {
    const release = await install('owner', 'database=true')
    const path = '/apis/longhorn.io/v1beta2/namespaces/owner/volumes/database'
    const { uid } = (await cluster.get(path))?.metadata ?? {}
    const ownerReferences = [{ apiVersion: 'longhorn.io/v1beta2', kind: 'Volume', name: 'database', uid }]
    await cluster.apply([claim('data', { namespace: 'owner', ownerReferences }, 'owner-data')])
    await release.keep()
    await release.upgrade('database=false')
    expect((await cluster.get(path))?.metadata.uid).toBe(uid)
    expect(await release.remaining()).toEqual(['data'])
  })

  it("an uninstall deletes exactly the reported claims, because it ignores a policy that isn't the chart's", async () => {
    const release = await install('gone', 'claims={data,dropped,manual,marked},keep=marked')
    await cluster.kubectl('annotate pvc manual -n gone helm.sh/resource-policy=keep')
    await release.keep()
    await release.upgrade('claims={data,manual,marked},keep=marked')
    expect(await release.held()).toEqual(['gone/data', 'gone/manual'])
    await release.uninstall()
    expect(await release.remaining()).toEqual(['dropped', 'marked'])
  })
})
