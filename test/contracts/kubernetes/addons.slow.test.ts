// The steps for add-ons, on a real API server and with releases that Helm itself has made.
import { writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { K3S_LAYOUT } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { inspectCluster } from '../../../packages/agent/src/inventory/inspections/index.ts'
import { traefikMovesBetween } from '../../../packages/coordinator/src/core/planner/upgrade/traefik-charts.ts'
import { desiredManifests } from '../../../packages/coordinator/src/core/planner/addons/index.ts'
import { buildHost } from '../../kit/builders/host.ts'
import { buildPlannerInput } from '../../kit/builders/planner-input.ts'
import { buildSpec } from '../../kit/builders/spec.ts'
import { startCluster, type TestCluster } from '../../kit/kubernetes/cluster.ts'
import { defineCustomResources } from '../../kit/kubernetes/custom-resources.ts'
import { hasKubernetes } from '../../kit/kubernetes/programs.ts'
import { until } from '../../kit/kubernetes/until.ts'
import { CHART_STEP_SETUP } from '../step/chart-cases.ts'
import { STEP_TEST_PARAMS } from '../step/step-case.ts'
import { addonRecord, HELM_CHARTS, helmChart, helmJob, jobPathOf } from './helm-objects.ts'
import { runTwice } from './run-twice.ts'

const HELLO = fileURLToPath(new URL('../../fixtures/charts/hello', import.meta.url))
const ADDONS = '/apis/k3s.cattle.io/v1/namespaces/kube-system/addons'

describe.runIf(hasKubernetes('steps for add-ons'))('steps for add-ons', () => {
  let cluster: TestCluster
  beforeAll(async () => {
    cluster = await startCluster(['one'])
    cluster.hooks.start = ({ metadata }) => (metadata.labels?.['job-name'] === undefined ? 'ready' : 'failed')
    await defineCustomResources(cluster, ['Addon', 'HelmChart', 'HelmChartConfig'])
  })
  afterAll(() => cluster.stop())

  const upgrade = (namespace: string, values: string) =>
    cluster.helm([
      'upgrade',
      '--install',
      '--create-namespace',
      'drover-web',
      HELLO,
      '-n',
      namespace,
      '--set',
      values,
    ])
  const failUpgrade = (namespace: string) =>
    expect(upgrade(namespace, 'given.a=bad,failingHook=true')).rejects.toThrow(/hook/)
  const history = async (namespace: string, release = 'drover-web') =>
    (await cluster.list(`/api/v1/namespaces/${namespace}/secrets?labelSelector=name=${release}`)).map(
      ({ metadata }) => metadata.labels?.['status'],
    )
  const given = (namespace: string) =>
    cluster.kubectl(`get configmap hello -n ${namespace} -o jsonpath={.data.given}`)

  it("chart.restart removes a failed job with its pod and its release's record, and Helm then takes over the objects", async () => {
    await failUpgrade('first')
    await cluster.apply([helmChart('drover-web', { targetNamespace: 'first' }), helmJob('drover-web')])
    const pods = '/api/v1/namespaces/kube-system/pods'
    await until('the job has a pod', async () => (await cluster.list(pods)).length === 1)
    const job = (await cluster.get(jobPathOf('drover-web')))?.metadata.uid ?? ''
    const restart = () => cluster.hostOf('one').runStep('chart.restart', { job })
    await runTwice(cluster, [], restart)
    expect(await cluster.get(jobPathOf('drover-web'))).toBeNull()
    expect(await history('first')).toEqual([])
    await until("the job's pod is gone", async () => (await cluster.list(pods)).length === 0)

    await cluster.apply([helmJob('drover-web')])
    await upgrade('first', 'given.a=good')
    await restart()
    expect(await cluster.get(jobPathOf('drover-web'))).not.toBeNull()
    expect(await given('first')).toBe('{"a":"good"}')
  })

  it("chart.rollback removes only its release's failed revision, and Helm then restores the old values", async () => {
    await upgrade('second', 'given.a=old')
    await upgrade('second', 'given.a=good')
    await failUpgrade('second')
    const labels = { owner: 'helm', name: 'shop', status: 'failed' }
    await cluster.change('POST', '/api/v1/namespaces/second/secrets', { metadata: { name: 'shop', labels } })
    await cluster.apply([helmChart('drover-web', { targetNamespace: 'second' })])
    const one = cluster.hostOf('one')
    CHART_STEP_SETUP['chart.rollback'](one.root)
    await runTwice(cluster, [], () => one.runStep('chart.rollback'))
    expect(await history('second')).toEqual(['superseded', 'deployed'])
    expect(await history('second', 'shop')).toEqual(['failed'])
    await upgrade('second', 'given.a=good')
    expect(await given('second')).toBe('{"a":"good"}')
  })

  it("manifests.set deletes k3s's record of a removed manifest, and no other", async () => {
    const one = cluster.hostOf('one')
    await runTwice(cluster, [], () => one.runStep('manifests.set'))
    await cluster.apply([addonRecord('drover-web'), addonRecord('web')])
    await runTwice(cluster, [], () =>
      one.runStep('manifests.set', { files: [{ name: 'web', sha256: null }] }),
    )
    expect(await cluster.list(ADDONS)).toMatchObject([{ metadata: { name: 'web' } }])
  })

  it("k3s.config detaches the chart of Traefik's CRDs when Traefik is disabled, and attaches it again", async () => {
    const one = cluster.hostOf('one')
    const path = `${HELM_CHARTS}/traefik-crd`
    const binding = 'helm-kube-system-traefik-crd'
    const configure = (disable: string[]) => {
      const config = { ...STEP_TEST_PARAMS['k3s.config'].config, disable }
      return runTwice(cluster, [path], () => one.runStep('k3s.config', { config }))
    }
    await configure(['servicelb'])
    await one.runStep('manifests.set')
    writeFileSync(`${one.root}${K3S_LAYOUT.data}/server/manifests/traefik.yaml`, '')
    await cluster.apply([helmChart('traefik-crd')])
    await cluster.change('PATCH', path, {
      metadata: { finalizers: ['wrangler.cattle.io/on-helm-chart-remove'] },
    })
    await cluster.kubectl(`create clusterrolebinding ${binding} --clusterrole=cluster-admin --user=helm`)

    await configure(['traefik'])
    const { annotations, finalizers } = (await cluster.get(path))?.metadata ?? {}
    expect([annotations, finalizers]).toEqual([{ 'helmcharts.helm.cattle.io/unmanaged': 'true' }, undefined])
    expect(await cluster.get(`/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/${binding}`)).toBeNull()
    await configure(['servicelb'])
    expect((await cluster.get(path))?.metadata.annotations).toBeUndefined()
  })

  it("a server names the values of Traefik's release that a newer chart would ignore, until they have both names", async () => {
    const moves = traefikMovesBetween('v1.35.1+k3s1', 'v1.35.6+k3s1')
    const inspect = () => inspectCluster(cluster.hostOf('one').host, 'traefik-values', { moves })
    const install = (values: object) =>
      cluster.helm(`upgrade --install traefik ${HELLO} -n kube-system -f -`, JSON.stringify(values))
    const ofK3s = { service: { ipFamilyPolicy: 'PreferDualStack' } }
    await install(ofK3s)
    expect(await inspect()).toEqual({ isConfigured: false, dropped: [] })

    const metadata = { name: 'traefik', namespace: 'kube-system' }
    const spec = { valuesSecrets: [{ name: 'mine' }] }
    await cluster.apply([{ apiVersion: 'helm.cattle.io/v1', kind: 'HelmChartConfig', metadata, spec }])
    const middlewares = ['login@file']
    await install({ ...ofK3s, ports: { websecure: { middlewares } } })
    expect(await inspect()).toEqual({
      isConfigured: true,
      dropped: [{ from: 'ports.websecure.middlewares', to: 'ports.websecure.http.middlewares' }],
    })
    await install({ ...ofK3s, ports: { websecure: { middlewares, http: { middlewares } } } })
    expect(await inspect()).toEqual({ isConfigured: true, dropped: [] })
  })

  it("Kubernetes accepts the manifests for the virtual IP and workload failover, and runs kube-vip's pod", async () => {
    const names = ['one', 'two', 'three']
    const spec = buildSpec({
      servers: { names },
      vip: { address: '10.0.0.50', by: 'kube-vip' },
      workloadFailover: true,
      serverOptions: { disable: ['servicelb'] },
    })
    const hosts = names.map((name) => buildHost({ name }))
    const manifests = desiredManifests(buildPlannerInput({ hosts, spec }).input)
    expect(manifests).toHaveLength(3)
    await cluster.kubectl('label node one node-role.kubernetes.io/control-plane=true')
    await cluster.kubectl('taint node one node-role.kubernetes.io/control-plane:NoSchedule')
    for (const { text } of manifests) await cluster.apply(`---\n${text}`)
    await cluster.kubectl('wait -n kube-system --for=jsonpath={.status.numberReady}=1 daemonset/kube-vip')
  })
})
