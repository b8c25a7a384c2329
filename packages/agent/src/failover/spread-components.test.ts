import { objectAt } from '@drover/test/kit/k3s-double/src/api/kube-object.ts'
import {
  deploymentOf,
  nodeOf,
  openCluster,
  PATHS,
  podOf,
  SYSTEM,
} from '@drover/test/kit/resident/failover-cluster.ts'
import { describe, expect, it } from 'vitest'

describe('spreading CoreDNS and Traefik', () => {
  it('adds replicas first, and restarts the pods only once two are ready', async () => {
    const { spread, replicasOf, podSpecOf, edit, objects, state } = openCluster()
    await spread()
    expect([PATHS.coredns, PATHS.traefik].map(replicasOf)).toEqual([3, 3])
    expect(objects[PATHS.dnsService]).toMatchObject({ spec: { trafficDistribution: 'PreferSameNode' } })
    expect(JSON.stringify(podSpecOf(PATHS.coredns))).not.toContain('matchLabelKeys')
    for (const path of [PATHS.coredns, PATHS.traefik]) edit(path, { status: { readyReplicas: 2 } })
    await spread()
    const spreadsByRevision = [{ whenUnsatisfiable: 'DoNotSchedule', matchLabelKeys: ['pod-template-hash'] }]
    expect(podSpecOf(PATHS.coredns)).toMatchObject({ topologySpreadConstraints: spreadsByRevision })
    expect(podSpecOf(PATHS.traefik)).toMatchObject({
      topologySpreadConstraints: spreadsByRevision,
      containers: [{ image: 'traefik', env: [{ name: 'HTTP2_READ_IDLE_TIMEOUT_SECONDS' }, {}] }],
    })
    state.changes.length = 0
    await spread()
    expect(state.changes).toEqual([])
  })

  it('follows the Nodes that take pods, and counts a tainted one until its pod has left', async () => {
    const { spread, replicasOf, objects } = openCluster()
    objects['/api/v1/nodes/four'] = nodeOf('four')
    objects['/api/v1/nodes/five'] = nodeOf('five', { taints: [{ key: 'gpu', effect: 'NoSchedule' }] })
    objects['/api/v1/nodes/three'] = nodeOf('three', { taints: [{ key: 'gpu', effect: 'NoSchedule' }] })
    objects[`/api/v1${SYSTEM}/pods/coredns`] = podOf('coredns')
    await spread()
    expect([PATHS.coredns, PATHS.traefik].map(replicasOf)).toEqual([4, 3])
    Reflect.deleteProperty(objects, `/api/v1${SYSTEM}/pods/coredns`)
    await spread()
    expect(replicasOf(PATHS.coredns)).toBe(3)
  })

  it('keeps the replica of a Node that is drained or down, so that maintenance waits for it', async () => {
    const { spread, replicasOf, objects } = openCluster()
    const taints = [{ key: 'node.kubernetes.io/unreachable', effect: 'NoSchedule' }]
    objects['/api/v1/nodes/two'] = nodeOf('two', { unschedulable: true })
    objects['/api/v1/nodes/three'] = nodeOf('three', { taints })
    await spread()
    expect(replicasOf(PATHS.coredns)).toBe(3)
  })

  it.each([0, 1, 2])('leaves the %i replicas that a user has scaled to', async (replicas) => {
    const { spread, replicasOf, edit } = openCluster()
    await spread()
    edit(PATHS.coredns, { spec: { replicas } })
    await spread()
    expect(replicasOf(PATHS.coredns)).toBe(replicas)
  })

  it("scales Traefik again after a Helm upgrade, unless the user's values name its replicas", async () => {
    const { spread, replicasOf, edit, objects } = openCluster()
    const managedFields = [{ manager: 'helm', fieldsV1: { 'f:spec': { 'f:replicas': {} } } }]
    const upgrade = async (valuesContent: string) => {
      objects[PATHS.chartConfig] = { spec: { valuesContent } }
      edit(PATHS.traefik, { metadata: { managedFields }, spec: { replicas: 1 } })
      await spread()
      return replicasOf(PATHS.traefik)
    }
    await spread()
    expect(await upgrade('logs: {}\n# replicas: 1')).toBe(3)
    expect(await upgrade('deployment:\n  replicas: 1')).toBe(1)
  })

  it.each([
    { containers: [{ args: ['--certificatesresolvers.le.acme.storage=/data/acme.json'] }] },
    { containers: [{ ports: [{ hostPort: 80 }] }] },
    { hostNetwork: true },
    { affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{}] } } },
    { volumes: [{ name: 'data', persistentVolumeClaim: {} }] },
  ])('leaves a Traefik with %j on one replica, and reports that', async (podSpec) => {
    const { spread, replicasOf, objects, gaps } = openCluster()
    objects[PATHS.traefik] = deploymentOf('traefik', podSpec)
    await spread()
    expect(replicasOf(PATHS.traefik)).toBe(1)
    expect(gaps).toEqual({ singleReplica: ['traefik'] })
    objects[PATHS.chartConfig] = { spec: { valuesContent: 'deployment:\n  replicas: 1' } }
    await spread()
    expect(gaps).toEqual({ singleReplica: [] })
  })

  it("scales a Traefik down that gets the host's network, until its updates may stop a pod first", async () => {
    const { spread, replicasOf, edit } = openCluster()
    await spread()
    edit(PATHS.traefik, { spec: { template: { spec: { hostNetwork: true } } } })
    await spread()
    expect(replicasOf(PATHS.traefik)).toBe(1)
    edit(PATHS.traefik, { spec: { strategy: { rollingUpdate: { maxUnavailable: 1 } } } })
    await spread()
    expect(replicasOf(PATHS.traefik)).toBe(3)
  })

  it("leaves a CoreDNS that isn't k3s's", async () => {
    const { spread, objects, state } = openCluster()
    Reflect.deleteProperty(objects, PATHS.dnsAddon)
    await spread()
    expect(state.changes.map(({ path }) => path)).toEqual([PATHS.traefik])
  })

  it("sets no traffic distribution before v1.34, or after the user has removed Drover's", async () => {
    const { spread, objects, edit } = openCluster()
    const distribution = async () => (await spread(), objectAt(objects[PATHS.dnsService], 'spec'))
    objects['/api/v1/nodes/two'] = nodeOf('two', {}, 'v1.33.5+k3s1')
    expect(await distribution()).toEqual({})
    objects['/api/v1/nodes/two'] = nodeOf('two', {}, 'v1.34.1+k3s1')
    expect(await distribution()).toEqual({ trafficDistribution: 'PreferSameNode' })
    edit(PATHS.dnsService, { spec: { trafficDistribution: null } })
    expect(await distribution()).toEqual({})
  })

  it("returns to k3s's defaults when the cluster has turned it off, not when this server alone lacks the file", async () => {
    const { spread, objects, state, replicasOf } = openCluster()
    await spread()
    state.manifest = ''
    await spread()
    expect(replicasOf(PATHS.coredns)).toBe(3)
    Reflect.deleteProperty(objects, PATHS.settings)
    await spread()
    expect([PATHS.coredns, PATHS.traefik].map(replicasOf)).toEqual([1, 1])
    expect(objectAt(objects[PATHS.dnsService], 'spec')).toEqual({})
  })
})
