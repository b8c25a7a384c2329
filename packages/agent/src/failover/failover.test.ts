import { EMPTY_MANIFEST, renderManifest } from '@drover/protocol'
import { renderFailoverSettings } from '@drover/protocol/failover'
import { mergePatch, objectAt, objectListAt } from '@drover/test/kit/k3s-double/src/api/kube-object.ts'
import { describe, expect, it } from 'vitest'
import type { HostWriter } from '../host/host.ts'
import type { KubeChange } from '../host/kube.ts'
import { createSpreadRound, createWatchRound } from './index.ts'

const SETTINGS = renderManifest(
  { charts: [], pods: [] },
  renderFailoverSettings({ notReadySeconds: 3, evictSeconds: 23 }),
)
const SYSTEM = '/namespaces/kube-system'
const PATHS = {
  coredns: `/apis/apps/v1${SYSTEM}/deployments/coredns`,
  traefik: `/apis/apps/v1${SYSTEM}/deployments/traefik`,
  dnsService: `/api/v1${SYSTEM}/services/kube-dns`,
  dnsAddon: `/apis/k3s.cattle.io/v1${SYSTEM}/addons/coredns`,
  settings: `/api/v1${SYSTEM}/configmaps/drover-workload-failover`,
  chartConfig: `/apis/helm.cattle.io/v1${SYSTEM}/helmchartconfigs/traefik`,
}
const LEASES = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases'
const READY = [{ type: 'Ready', status: 'True' }]
const NAMES = ['one', 'two', 'three']

const nodeOf = (name: string, spec: object = {}, version = 'v1.37.2+k3s1') => ({
  metadata: { name, resourceVersion: '1' },
  spec,
  status: {
    conditions: [{ type: 'DiskPressure', status: 'False' }, ...READY],
    addresses: [{ type: 'InternalIP', address: name }],
    nodeInfo: { kubeletVersion: version },
  },
})

const deploymentOf = (name: string, podSpec: object = {}) => ({
  metadata: { name, namespace: 'kube-system', resourceVersion: '1' },
  spec: {
    replicas: 1,
    selector: { matchLabels: { app: name } },
    template: { spec: { containers: [{ name, image: name }], ...podSpec } },
  },
  status: { readyReplicas: 1 },
})

const podOf = (
  name: string,
  { kind = 'ReplicaSet', seconds = 300, node = 'three', volumes = [{}] } = {},
) => ({
  metadata: {
    name,
    namespace: 'shop',
    resourceVersion: '1',
    labels: { 'pod-template-hash': 'abc' },
    ownerReferences: [{ kind, name: `${name}-abc`, controller: true }],
  },
  spec: {
    nodeName: node,
    tolerations: [{ key: 'node.kubernetes.io/unreachable', tolerationSeconds: seconds }],
    volumes,
  },
  status: { phase: 'Running', conditions: READY },
})

/** A server's view of three Nodes, whose clock advances by the rounds that it runs. */
const openCluster = () => {
  const byHost = { topologyKey: 'kubernetes.io/hostname', maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule' }
  const objects: Record<string, object> = {
    ...Object.fromEntries(NAMES.map((name) => [`/api/v1/nodes/${name}`, nodeOf(name)])),
    [PATHS.coredns]: deploymentOf('coredns', { topologySpreadConstraints: [byHost] }),
    [PATHS.traefik]: deploymentOf('traefik'),
    [PATHS.dnsService]: { metadata: { name: 'kube-dns', resourceVersion: '1' }, spec: {} },
    [PATHS.dnsAddon]: {},
    [PATHS.dnsAddon.replace('coredns', 'traefik')]: {},
    [PATHS.settings]: {},
  }
  const state = {
    now: 0,
    manifest: SETTINGS,
    off: [''],
    behindNat: '',
    refused: '',
    changes: [] as KubeChange[],
  }
  const listOf = (path: string): object[] | undefined => {
    const within = (part: string) => Object.keys(objects).filter((key) => key.includes(part))
    if (path.includes('/nodes?')) return within('/nodes/').map((key) => objects[key] ?? {})
    if (path.includes('/pods?')) return within('/pods/').map((key) => objects[key] ?? {})
    if (path !== LEASES) return undefined
    const renewTime = (name: string) => String(state.off.includes(name) ? 3 : Math.floor(state.now / 10_000))
    return NAMES.map((name) => ({ metadata: { name }, spec: { renewTime: renewTime(name) } }))
  }
  const get = async (_identity: unknown, path: string) => {
    const items = listOf(path)
    const found = items === undefined ? objects[path] : { items }
    return { status: found === undefined ? 404 : 200, body: JSON.stringify(found ?? {}) }
  }
  const change = async (request: KubeChange) => {
    const path = request.path.replace(/\/status$/, '')
    if (path === state.refused) return { status: 409, body: '' }
    state.changes.push(request)
    if (request.method === 'DELETE') Reflect.deleteProperty(objects, path)
    else objects[path] = objectAt(mergePatch(objects[path], request.body))
    return { status: 200, body: '' }
  }
  const gaps = {}
  const conntrack = { listing: (): string => '', deleted: [] as string[] }
  const run = async (tool: string, args: string[]) => {
    if (args[0] === '-D') conntrack.deleted.push(`${tool} ${args.join(' ')}`)
    return { stdout: args[0] === '-L' ? conntrack.listing() : '' }
  }
  const programs = { has: async (tool: string) => tool.startsWith('k3s/'), change: run }
  const tools = {
    host: {
      files: { text: async () => state.manifest },
      kube: { get, change },
      tools: programs,
    } as unknown as HostWriter,
    dial: async ({ ip }: { ip: string }) =>
      ({
        outcome: [...state.off, state.behindNat].includes(ip) ? 'unreachable' : 'refused',
        connectUs: null,
      }) as const,
    monotonic: () => state.now,
    log: () => undefined,
    reportGaps: (found: object) => void Object.assign(gaps, found),
  }
  const watch = createWatchRound(tools)
  return {
    objects,
    state,
    gaps,
    conntrack,
    spread: createSpreadRound(tools),
    watchFor: async (seconds: number) => {
      const end = state.now + seconds * 1000
      while (state.now < end) state.now += await watch()
    },
    edit: (path: string, patch: object) => void (objects[path] = objectAt(mergePatch(objects[path], patch))),
    replicasOf: (path: string) => objectAt(objects[path], 'spec')['replicas'],
    podSpecOf: (path: string) => objectAt(objects[path], 'spec', 'template', 'spec'),
    readinessOf: (path: string) => objectListAt(objects[path], 'status', 'conditions').at(-1)?.['status'],
  }
}

describe('a silent host', () => {
  const path = (name: string) => `/api/v1/namespaces/shop/pods/${name}`
  const openWithDeadHost = async () => {
    const cluster = openCluster()
    const pods = [
      podOf('web', { volumes: [{ name: 'a', projected: {} }] }),
      podOf('database', { kind: 'StatefulSet' }),
      podOf('claim', { volumes: [{ name: 'a', persistentVolumeClaim: {} }] }),
      podOf('nfs', { volumes: [{ name: 'a', nfs: {} }] }),
      podOf('patient', { seconds: 600 }),
      podOf('recreate'),
    ]
    for (const pod of pods) cluster.objects[path(pod.metadata.name)] = pod
    cluster.objects['/apis/apps/v1/namespaces/shop/deployments/recreate'] = {
      metadata: { name: 'recreate', namespace: 'shop' },
      spec: { strategy: { type: 'Recreate' } },
    }
    await cluster.watchFor(32)
    expect(cluster.state.changes).toEqual([])
    cluster.state.off = ['three']
    return cluster
  }

  it('has all its pods and its Node marked as not ready, and only its stateless pods evicted', async () => {
    const { watchFor, state, readinessOf, objects } = await openWithDeadHost()
    await watchFor(18)
    expect(['web', 'database', 'patient'].map(path).map(readinessOf)).toEqual(['False', 'False', 'False'])
    expect(objectListAt(objects['/api/v1/nodes/three'], 'status', 'conditions')).toMatchObject([
      { type: 'DiskPressure', status: 'False' },
      { type: 'Ready', status: 'Unknown', reason: 'HostSilent' },
    ])
    await watchFor(600)
    expect(state.changes.filter(({ method }) => method === 'DELETE')).toEqual([
      { method: 'DELETE', path: path('web') },
    ])
  })

  it('stays Ready, and loses no pod, until each of its pods is marked', async () => {
    const { watchFor, state, readinessOf, objects } = await openWithDeadHost()
    state.refused = path('database')
    await watchFor(60)
    expect(readinessOf('/api/v1/nodes/three')).toBe('True')
    expect(objects).toHaveProperty([path('web')])
    state.refused = ''
    await watchFor(4)
    expect(readinessOf('/api/v1/nodes/three')).toBe('Unknown')
    expect(objects).not.toHaveProperty([path('web')])
  })

  it("has the unanswered connections to its pods deleted until it is evicted, and nobody else's", async () => {
    const { watchFor, state, conntrack } = await openWithDeadHost()
    const entry = (port: number, destination: string, backend: string) =>
      `tcp 6 118 SYN_SENT src=10.42.0.23 dst=${destination} sport=${String(port)} dport=80 [UNREPLIED] src=${backend} dst=10.42.0.23 sport=80 dport=${String(port)} mark=0 use=1`
    conntrack.listing = () =>
      [
        entry(34_294, '10.43.0.102', '10.42.2.15'),
        entry(state.now / 1000, '10.43.0.102', '10.42.1.7'),
        entry(34_296, '192.0.2.1', '192.0.2.1'),
      ].join('\n')
    await watchFor(60)
    expect(new Set(conntrack.deleted.splice(0))).toEqual(
      new Set(['k3s/conntrack -D -p tcp --state SYN_SENT --reply-src 10.42.2.15']),
    )
    await watchFor(60)
    expect(conntrack.deleted).toEqual([])
  })

  it('is left to Kubernetes once the settings are gone', async () => {
    const { watchFor, state } = await openWithDeadHost()
    state.manifest = EMPTY_MANIFEST
    await watchFor(600)
    expect(state.changes).toEqual([])
  })
})

it('reports a working Node that answers no probe until it does, and never a dead one', async () => {
  const { watchFor, state, gaps } = openCluster()
  state.behindNat = 'two'
  await watchFor(32)
  state.off = ['three']
  await watchFor(60)
  expect(gaps).toEqual({ unwatched: ['two'] })
  state.behindNat = ''
  await watchFor(80)
  expect(gaps).toEqual({ unwatched: [] })
})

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
