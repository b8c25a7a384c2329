// The API server stands in for the isolated k3s too: a namespace is listed before it is deleted.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { interceptMutations } from '@drover/agent'
import { STEPS, type StepParams } from '@drover/protocol'
import type { NamespaceReport } from '@drover/protocol/volumes'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { asAdmin } from '../../../packages/agent/src/host/read/kube-objects.ts'
import { compareNamespace } from '../../../packages/agent/src/steps/namespaces/compare-namespace.ts'
import { writeExport } from '../../../packages/agent/src/steps/namespaces/export-file.ts'
import {
  listNamespace,
  type NamespaceContents,
} from '../../../packages/agent/src/steps/namespaces/list-namespace.ts'
import { startCluster, type TestCluster } from '../../kit/kubernetes/cluster.ts'
import { defineCustomResources } from '../../kit/kubernetes/custom-resources.ts'
import { hasKubernetes } from '../../kit/kubernetes/programs.ts'
import type { StepOptions } from '../../kit/kubernetes/test-host.ts'
import { until } from '../../kit/kubernetes/until.ts'
import { STEP_TEST_SECRETS } from '../step/step-case.ts'
import { runTwice } from './run-twice.ts'
import { claimOf, deploymentOf, podSpecOf } from './volume-site.ts'

const { id } = STEPS['namespace.restore'].example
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

const objectOf = (kind: string, name: string, { metadata = {}, ...rest }: Record<string, unknown> = {}) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name, ...(metadata as object) },
  ...rest,
})
const serviceOf = (name: string, spec: object) =>
  objectOf('Service', name, { spec: { selector: { app: name }, ports: [{ port: 80 }], ...spec } })
const jobOf = (name: string) =>
  objectOf('Job', name, {
    apiVersion: 'batch/v1',
    spec: { template: { spec: podSpecOf(name, [], { restartPolicy: 'Never' }) } },
  })
const outcomesOf = ({ groups }: NamespaceReport): Record<string, string> =>
  Object.fromEntries(
    groups.flatMap(({ outcome, kind, names }) => names.map((name) => [`${kind} ${name}`, outcome])),
  )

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

  const useNamespace = (namespace: string) => {
    const { host, root, runStep } = cluster.hostOf('one')
    const kubectl = (line: string, input?: string) => cluster.kubectl(`-n ${namespace} ${line}`, input)
    const run = (params: Partial<StepParams<'namespace.restore'>>, options?: StepOptions) =>
      runStep('namespace.restore', { namespace, restored: [], ...params }, options)
    const snapshot = () => listNamespace(asAdmin(host), namespace)
    return {
      kubectl,
      run,
      snapshot,
      host,
      file: () => readFileSync(`${root}/var/lib/drover/namespaces/${id}`, 'latin1'),
      field: (name: string, path: string) => kubectl(`get ${name} -o jsonpath={${path}}`),
      apply: (items: readonly object[], how = '--server-side') =>
        kubectl(`apply ${how} -f -`, JSON.stringify({ apiVersion: 'v1', kind: 'List', items })),
      helm: (version: number, password = 'first') =>
        cluster.helm(
          `upgrade --install db ${chart} -n ${namespace} --create-namespace --set version=${String(version)},password=${password}`,
        ),
      lose: async (): Promise<NamespaceContents> => {
        const contents = await snapshot()
        await cluster.kubectl(`delete namespace ${namespace}`)
        return contents as NamespaceContents
      },
      plan: async (contents: NamespaceContents): Promise<NamespaceReport> => {
        const { missing, report } = await compareNamespace(host, namespace, contents)
        await writeExport(host, { params: { namespace, id }, secrets: STEP_TEST_SECRETS }, missing)
        return report
      },
      restore: async (): Promise<void> => {
        for (const pass of ['first', 'final'] as const)
          await runTwice(cluster, [`/api/v1/namespaces/${namespace}`], () => run({ pass }))
      },
    }
  }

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
    await shop.kubectl('wait --for jsonpath={.status.ready}=1 job/done')
    const pod = (await shop.kubectl('get pod -l job-name=done -o name')).trim()
    await shop.kubectl(`patch ${pod} --subresource status -p {"status":{"phase":"Succeeded"}}`)
    await shop.kubectl('wait --for condition=Complete job/done')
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
    expect(JSON.stringify(report) + shop.file()).not.toContain(btoa(PASSWORD))

    await shop.restore()
    await shop.kubectl('wait --for condition=Available deployment/web')
    await shop.kubectl('wait --for jsonpath={.data.token} secret/ci')
    expect(await shop.field('secret/ci', '.data.token')).not.toBe(before.token)
    expect(await shop.field('secret/mail', '.data.password')).toBe(btoa(PASSWORD))
    expect(await shop.field('serviceaccount/default', '.imagePullSecrets[0].name')).toBe('registry')
    expect(await shop.field('namespace/shop', '.metadata.labels.team')).toBe('a')
    expect(await shop.field('service/peers', '.spec.clusterIP')).toBe('None')
    expect(await shop.field('configmap/attached', '.metadata.ownerReferences')).toBe('')
    expect(await shop.field('jobs', '.items[*].metadata.name')).toBe('running')
    expect(await addresses()).toBe(before.addresses)
    expect(await shop.kubectl('get all,secret,cm,sa,pvc -l drover.io/restoring -o name')).toBe('')
    expect(shop.file()).toBe('')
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
    expect(report.claims).toMatchObject([{ retainedVolume: volume }])

    await lab.run({ pass: 'first' })
    expect(await lab.run({ pass: 'final' })).toMatchObject({
      type: 'FAILED',
      message: expect.stringContaining('refused Pod bare: pods "bare" is forbidden') as string,
    })
    expect(await lab.field('addon/stays', '.spec.source')).toBe('here')
    await cluster.kubectl('label namespace lab pod-security.kubernetes.io/enforce-')
    await lab.restore()
    await lab.kubectl(`patch pv ${volume} -p {"spec":{"claimRef":{"uid":null,"resourceVersion":null}}}`)
    await lab.kubectl('wait --for jsonpath={.status.phase}=Bound pvc/files')
    expect(await lab.field('pvc/files', '.spec.volumeName')).toBe(volume)
  })
})
