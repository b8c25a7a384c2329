// Which objects of Drover's manifests take a claim along when they are deleted, on a real API server.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { inspectCluster } from '../../../packages/agent/src/inventory/inspections/index.ts'
import { startCluster, type TestCluster } from '../../kit/kubernetes/cluster.ts'
import { defineCustomResources } from '../../kit/kubernetes/custom-resources.ts'
import { hasKubernetes } from '../../kit/kubernetes/programs.ts'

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
      claim('kept', { annotations: { ...OF_RELEASE, 'helm.sh/resource-policy': 'keep' } }),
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
})
