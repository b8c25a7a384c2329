import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { interceptMutations } from '@drover/agent'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { startCluster, type TestCluster } from '../../kit/kubernetes/cluster.ts'
import { defineCustomResources } from '../../kit/kubernetes/custom-resources.ts'
import { hasKubernetes } from '../../kit/kubernetes/programs.ts'
import { until } from '../../kit/kubernetes/until.ts'
import { jobOf, namespaceIn, objectOf, outcomesOf, serviceOf } from './namespace-site.ts'
import { claimOf, deploymentOf, podSpecOf } from './volume-site.ts'

const PASSWORD = 'made-by-hand'
const CHART = `apiVersion: v1
kind: Secret
metadata: { name: db, labels: { version: "{{ .Values.version }}" } }
stringData: { password: "{{ .Values.password }}" }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db, labels: { version: "{{ .Values.version }}" } }
spec:
  replicas: {{ .Values.version }}
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec: { containers: [{ name: db, image: "db:{{ .Values.version }}" }] }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
`

describe.skipIf(!hasKubernetes('the restore of namespaces'))('namespace.restore', () => {
  let cluster: TestCluster
  const chart = mkdtempSync(join(tmpdir(), 'drover-chart-'))
  beforeAll(async () => {
    cluster = await startCluster(['one'])
    mkdirSync(join(chart, 'templates'))
    writeFileSync(join(chart, 'Chart.yaml'), 'apiVersion: v2\nname: db\nversion: 1.0.0\n')
    writeFileSync(join(chart, 'templates/all.yaml'), CHART)
  })
  afterAll(async () => {
    await cluster.stop()
    rmSync(chart, { recursive: true })
  })

  const useNamespace = (namespace: string) => ({
    ...namespaceIn(cluster, namespace),
    helm: (version: number, password = 'first') =>
      cluster.helm(
        `upgrade --install db ${chart} -n ${namespace} --create-namespace --set version=${String(version)},password=${password}`,
      ),
  })

  it('brings back what users made, leaves the rest to Kubernetes, and kubectl goes on working', async () => {
    const shop = useNamespace('shop')
    await cluster.kubectl('create namespace shop')
    await cluster.kubectl('label namespace shop team=a')
    const account = { 'kubernetes.io/service-account.name': 'ci' }
    const manifests = (image: string) => [
      deploymentOf('web', podSpecOf(image, ['files'])),
      claimOf('files'),
      serviceOf('web', { type: 'NodePort' }),
      serviceOf('peers', { clusterIP: 'None' }),
      objectOf('Service', 'nas', { spec: { ports: [{ port: 445 }] } }),
      objectOf('Endpoints', 'nas', {
        subsets: [{ addresses: [{ ip: '192.0.2.9' }], ports: [{ port: 445 }] }],
      }),
      objectOf('ServiceAccount', 'default', { imagePullSecrets: [{ name: 'registry' }] }),
      objectOf('ServiceAccount', 'ci'),
      objectOf('Secret', 'ci', {
        type: 'kubernetes.io/service-account-token',
        metadata: { annotations: account },
      }),
      objectOf('Pod', 'bare', { spec: podSpecOf('bare', []) }),
      jobOf('running'),
    ]
    await shop.apply(manifests('web'))
    await shop.apply(
      [objectOf('ConfigMap', 'old-style', { data: { a: '1', b: '2' } }), jobOf('done')],
      '--validate=false',
    )
    await shop.kubectl(`create secret generic mail --from-literal password=${PASSWORD}`)
    const owner = {
      apiVersion: 'v1',
      kind: 'Service',
      name: 'web',
      uid: await shop.field('service/web', '.metadata.uid'),
    }
    await shop.apply([objectOf('ConfigMap', 'attached', { metadata: { ownerReferences: [owner] } })])
    await shop.endJob('done', 'Succeeded')
    await shop.kubectl('wait --for condition=Available deployment/web')
    const addresses = () => shop.field('service/web', "['spec.clusterIP','spec.ports']")
    const before = { addresses: await addresses(), token: await shop.field('secret/ci', '.data.token') }

    const report = await shop.plan(await shop.lose())
    expect(await shop.snapshot()).toBeNull()
    const outcomes = outcomesOf(report)
    expect(outcomes).toMatchObject({
      'Job done': 'finished',
      'Secret ci': 'new-token',
      'Endpoints nas': 'created',
    })
    expect(Object.keys(outcomes).filter((name) => /^Event|kube-root-ca|^Endpoints web/.test(name))).toEqual(
      [],
    )
    expect(report.claims).toEqual([
      { name: 'files', live: 'missing', getsWorkload: true, retainedVolume: null },
    ])
    expect(JSON.stringify([report, shop.files()])).not.toContain(btoa(PASSWORD))

    const { differences } = await shop.restore()
    expect(differences.map((line) => line.replace(/,.*/, ''))).toEqual([
      'Secret ci has a new token',
      'Job running is suspended',
    ])
    await shop.kubectl('wait --for condition=Available deployment/web')
    await shop.kubectl('wait --for jsonpath={.data.token} secret/ci')
    expect(await shop.field('secret/ci', '.data.token')).not.toBe(before.token)
    expect(await shop.field('secret/mail', '.data.password')).toBe(btoa(PASSWORD))
    expect(await shop.field('serviceaccount/default', '.imagePullSecrets[0].name')).toBe('registry')
    expect(await shop.field('namespace/shop', '.metadata.labels.team')).toBe('a')
    expect(await shop.field('service/peers', '.spec.clusterIP')).toBe('None')
    expect(await shop.field('configmap/attached', '.metadata.ownerReferences[0].uid')).toBe(
      await shop.field('service/web', '.metadata.uid'),
    )
    expect(await shop.field('jobs', '.items[*].metadata.name')).toBe('done running')
    expect(await addresses()).toBe(before.addresses)
    expect(await shop.kubectl('get service,deployment,job,pod,secret,cm,sa,pvc -o yaml')).not.toContain(
      'drover.io/restoring',
    )
    expect(Object.keys(shop.files())).toEqual(['export-1.index'])
    await shop.apply(manifests('next'))
    await shop.apply([objectOf('ConfigMap', 'old-style', { data: { a: '3' } })], '--validate=false')
    expect(await shop.field('configmap/old-style', '.data')).toBe('{"a":"3"}')
  })

  it('starts no pod in the first pass, and Helm upgrades although each request was interrupted', async () => {
    const blog = useNamespace('blog')
    await blog.helm(1)
    await blog.kubectl('rollout status statefulset/db')
    const contents = await blog.lose()
    await blog.plan(contents)
    const seen = new Set<string>()
    const host = interceptMutations(blog.host, async (_name, what, go) => {
      const result = await go()
      if (seen.has(what)) return result
      seen.add(what)
      throw new Error('interrupted')
    })
    const runInterrupted = async (pass: 'first' | 'final'): Promise<void> => {
      const params = { pass, restored: ['data-db-0'], dumps: ['data-db-0'] }
      seen.clear()
      await until(`the ${pass} pass ends`, async () => (await blog.run(params, { host })).type === 'DONE')
    }
    await runInterrupted('first')
    expect(await blog.field('statefulset/db', '.spec.replicas')).toBe('0')
    expect(await blog.kubectl('get pods,pvc -o name')).toBe('')
    // As after a cancelled run.
    expect(outcomesOf(await blog.plan(contents))).toMatchObject({
      'StatefulSet db': 'created',
      'Secret db': 'exists',
    })
    await runInterrupted('final')
    expect(await blog.field('statefulset/db', '.spec.replicas')).toBe('1')
    await blog.helm(2, 'second')
    expect(await cluster.helm('history db -n blog')).toMatch(/^1 .*superseded.*\n2 .*deployed/m)
  })

  it('changes nothing of a release that was installed again, and names its other password', async () => {
    const wiki = useNamespace('wiki')
    await wiki.helm(1)
    await wiki.helm(2)
    await wiki.kubectl('create secret generic mail')
    const contents = await wiki.lose()
    await wiki.helm(1, 'generated-again')
    const versions = () => wiki.field('secret/db namespace/wiki', '.items[*].metadata.resourceVersion')
    const before = await versions()
    expect(outcomesOf(await wiki.plan(contents))).toMatchObject({
      'Secret db': 'differs',
      'Secret mail': 'created',
      'Secret sh.helm.release.v1.db.v2': 'other-release',
      'StatefulSet db': 'exists',
    })
    await wiki.restore()
    expect(await versions()).toBe(before)
    expect(await wiki.field('secrets', '.items[*].metadata.name')).toBe('db mail sh.helm.release.v1.db.v1')
  })

  it('names a missing CRD, a taken node port and a retained volume beforehand, and a refused object afterwards', async () => {
    const lab = useNamespace('lab')
    await defineCustomResources(cluster, ['HelmChart', 'Addon'])
    await cluster.kubectl('create namespace lab')
    const service = serviceOf('web', { type: 'NodePort', ports: [{ port: 80, nodePort: 30080 }] })
    await lab.apply([
      service,
      claimOf('files'),
      deploymentOf('web', podSpecOf('web', ['files'])),
      objectOf('Pod', 'bare', { spec: podSpecOf('bare', []) }),
      objectOf('HelmChart', 'gone', { apiVersion: 'helm.cattle.io/v1' }),
      objectOf('Addon', 'stays', { apiVersion: 'k3s.cattle.io/v1', spec: { source: 'here' } }),
    ])
    await lab.kubectl('wait --for condition=Available deployment/web')
    const volume = await lab.field('pvc/files', '.spec.volumeName')
    await lab.kubectl(`patch pv ${volume} -p {"spec":{"persistentVolumeReclaimPolicy":"Retain"}}`)
    const contents = await lab.lose()
    await cluster.kubectl('delete crd helmcharts.helm.cattle.io')
    await cluster.apply([service])
    await cluster.kubectl('create namespace lab')
    await cluster.kubectl('label namespace lab pod-security.kubernetes.io/enforce=restricted')
    const report = await lab.plan(contents)
    expect(outcomesOf(report)).toMatchObject({
      'helmcharts.helm.cattle.io gone': 'no-api',
      'Service web': 'new-address',
    })
    expect(report.claims).toMatchObject([{ retainedVolume: { name: volume, folder: { node: 'one' } } }])

    expect(report.groups.find(({ outcome }) => outcome === 'new-address')?.notes).toEqual({
      web: 'default/web has the node port 30080',
    })

    await expect(lab.restoreHastily(200)).rejects.toThrow(
      /Pod bare can't be created: .*pods "bare" is forbidden.*Deployment web doesn't run: .*violates PodSecurity/,
    )
    expect(await lab.field('addon/stays', '.spec.source')).toBe('here')
    await cluster.kubectl('label namespace lab pod-security.kubernetes.io/enforce-')
    await lab.kubectl('rollout restart deployment/web')
    const { differences } = await lab.restore()
    const port = await lab.field('service/web', '.spec.ports[0].nodePort')
    expect(differences).toContain(
      `Service web has the node port ${port} instead of 30080, which default/web has now`,
    )
    await lab.kubectl('wait --for jsonpath={.status.phase}=Bound pvc/files')
    expect(await lab.field('pvc/files', '.spec.volumeName')).toBe(volume)
  })
})
