// What a server's Drover agent writes for `workloadFailover`, on a real API server and with Helm itself.
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { SILENT_NODE_ACTIONS } from '../../../packages/agent/src/failover/silent-node-actions.ts'
import { resetComponents, spreadComponents } from '../../../packages/agent/src/failover/spread-components.ts'
import { startCluster, type TestCluster } from '../../kit/kubernetes/cluster.ts'
import { defineCustomResources } from '../../kit/kubernetes/custom-resources.ts'
import { isReady, type KubeObject, type Node, type Pod } from '../../kit/kubernetes/objects.ts'
import { hasKubernetes } from '../../kit/kubernetes/programs.ts'
import { until } from '../../kit/kubernetes/until.ts'
import { addonRecord, HELM_CHARTS, helmChart, helmJob, jobPathOf } from './helm-objects.ts'
import { DATABASE, deployOnTwo, untilServing, workload } from './workloads.ts'

const CHART = fileURLToPath(new URL('../../fixtures/charts/traefik', import.meta.url))
const DEPLOYMENT = '/apis/apps/v1/namespaces/kube-system/deployments/traefik'
const SERVICE = '/api/v1/namespaces/kube-system/services/traefik'
const PATHS = [DEPLOYMENT, SERVICE, `${HELM_CHARTS}/traefik`]

describe.runIf(hasKubernetes('workload failover'))('workload failover', () => {
  let cluster: TestCluster
  beforeAll(async () => {
    cluster = await startCluster()
    cluster.hooks.start = ({ metadata }) =>
      metadata.labels?.['job-name'] === undefined ? 'ready' : 'succeeded'
    await defineCustomResources(cluster, ['Addon', 'HelmChart'])
  })
  afterAll(() => cluster.stop())

  const spread = () => spreadComponents({ host: cluster.hostOf('one').host, log: () => undefined })
  const upgrade = (...values: string[]) =>
    cluster.helm([
      'upgrade',
      '--install',
      'traefik',
      CHART,
      '-n',
      'kube-system',
      ...values.map((one) => `--set=${one}`),
    ])
  const chartSettings = async () =>
    (await cluster.get<KubeObject<{ set?: Record<string, unknown> }>>(`${HELM_CHARTS}/traefik`))?.spec.set ??
    {}
  const untilChartHas = (replicas: number) =>
    until("the HelmChart has Drover's replicas", async () => {
      await spread()
      return (await chartSettings())['deployment.replicas'] === replicas
    })
  const generations = () =>
    Promise.all(PATHS.map(async (path) => (await cluster.get(path))?.metadata.generation))
  const traefikNodes = async () =>
    (await cluster.list<Pod>('/api/v1/pods?labelSelector=app=traefik'))
      .map(({ spec }) => spec.nodeName ?? '')
      .toSorted()
  const untilRolledOut = () =>
    cluster.kubectl('rollout status -n kube-system --timeout=3m deployment/traefik')
  const completeJob = async () => {
    await cluster.apply([helmJob('traefik')])
    await cluster.kubectl(
      'wait -n kube-system --for=condition=Complete --timeout=3m job/helm-install-traefik',
    )
  }

  it('Traefik is spread over the Nodes, and a Helm upgrade works and keeps that', async () => {
    await upgrade()
    await cluster.apply([addonRecord('traefik'), helmChart('traefik')])
    await completeJob()
    // The first round adds a replica, and the second changes the pods' template.
    for (const _ of [1, 2]) await untilRolledOut().then(spread)
    await untilRolledOut()
    await untilChartHas(2)
    await untilRolledOut()
    const before = await generations()
    await spread()
    expect(await generations()).toEqual(before)

    await upgrade('deployment.replicas=2', 'version=2')
    await untilRolledOut()
    await expect.poll(traefikNodes).toEqual(['one', 'two'])
    expect(await cluster.get(SERVICE)).toMatchObject({ spec: { trafficDistribution: 'PreferSameNode' } })
  })

  it("after a new Node has raised the replicas, a Helm upgrade with the earlier values doesn't conflict", async () => {
    await cluster.addNode('three')
    await untilChartHas(3)
    expect(await upgrade('deployment.replicas=2', 'version=2')).toContain('STATUS: deployed')
    await upgrade('deployment.replicas=3', 'version=2')
    await untilRolledOut()
  })

  it("an upgrade that has failed over one of Drover's fields is forgotten and started again", async () => {
    await cluster
      .hostOf('one')
      .host.kube.change({ method: 'PATCH', path: DEPLOYMENT, body: { spec: { replicas: 4 } } })
    await expect(upgrade('deployment.replicas=3', 'version=2')).rejects.toThrow(/conflict/)
    await until('the job is deleted', async () => {
      await spread()
      return (await cluster.get(jobPathOf('traefik'))) === null
    })
    expect(await cluster.helm('status traefik -n kube-system')).toContain('STATUS: deployed')
    await upgrade('deployment.replicas=3', 'version=2')
    await completeJob()
  })

  it("turning failover off restores k3s's defaults, and a Helm upgrade works", async () => {
    await until('nothing is left to reset', () => resetComponents(cluster.hostOf('one').host))
    expect(await cluster.get(DEPLOYMENT)).toMatchObject({ spec: { replicas: 1 } })
    expect((await cluster.get(SERVICE))?.spec).not.toHaveProperty('trafficDistribution')
    expect(await chartSettings()).toEqual({})
    await upgrade('deployment.replicas=2', 'version=3')
    await cluster.helm('uninstall traefik -n kube-system')
    await cluster.kubectl('delete node three')
  })

  it("a silent Node's pods leave their Service, and only the stateless ones are replaced", async () => {
    const service = `---\n{ apiVersion: v1, kind: Service, metadata: { name: web }, spec: { selector: { app: web }, ports: [{ port: 80 }] } }`
    const single = workload('Deployment', 'single', { spec: 'strategy: { type: Recreate }' })
    const manifest = workload('Deployment', 'web') + single + DATABASE + service
    await deployOnTwo(cluster, manifest, 3)
    const endpoints = () =>
      cluster.kubectl('get endpointslices -l kubernetes.io/service-name=web -o jsonpath={..conditions.ready}')
    await expect.poll(endpoints).toBe('true')
    const act = (action: keyof typeof SILENT_NODE_ACTIONS) =>
      until(action, () => SILENT_NODE_ACTIONS[action](cluster.hostOf('one').host, 'two'))

    for (const _ of [1, 2]) await act('mark-not-ready')
    expect((await cluster.list<Node>('/api/v1/nodes')).map(isReady)).toEqual([true, false])
    await expect.poll(endpoints).toBe('false')
    await cluster.powerOff('two')
    for (const _ of [1, 2]) await act('evict')
    await untilServing(cluster, 'web', ['one'])
    const deleted = (await cluster.list<Pod>('/api/v1/namespaces/default/pods')).filter(
      ({ metadata }) => metadata.deletionTimestamp !== undefined,
    )
    expect(deleted).toMatchObject([{ metadata: { labels: { app: 'web' } }, spec: { nodeName: 'two' } }])
    await cluster.apply(manifest)
  })
})
