import { EMPTY_MANIFEST } from '@drover/protocol'
import { objectListAt } from '@drover/test/kit/k3s-double/src/api/kube-object.ts'
import { openCluster, podOf } from '@drover/test/kit/resident/failover-cluster.ts'
import { describe, expect, it } from 'vitest'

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

  it.each([
    ['fails', () => Promise.reject(new Error('spawn ENOMEM'))],
    ['hangs', () => new Promise<string>(() => undefined)],
  ])('has its pods evicted although conntrack %s', async (_, listing) => {
    const { watchFor, conntrack, objects } = await openWithDeadHost()
    conntrack.listing = listing
    await watchFor(60)
    expect(objects).not.toHaveProperty([path('web')])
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

const WEB = '/api/v1/namespaces/shop/pods/web'
const HOSTNAME = 'kubernetes.io/hostname'

describe('a pod of a dead host, whose peers run on both other Nodes', () => {
  const spread = { topologyKey: HOSTNAME, whenUnsatisfiable: 'DoNotSchedule', labelSelector: {} }

  it.each([
    [{ nodeSelector: { [HOSTNAME]: 'three' } }, true],
    [{ containers: [{ resources: { requests: { memory: '1Gi' } } }] }, true],
    [{ containers: [{ ports: [{ hostPort: 80 }] }] }, true],
    [{ topologySpreadConstraints: [spread] }, true],
    [{ topologySpreadConstraints: [{ ...spread, maxSkew: 2 }] }, false],
    [{ containers: [{ ports: [{ containerPort: 80 }] }] }, false],
  ])('with %j stays: %s', async (spec, stays) => {
    const { objects, edit, watchFor, state } = openCluster()
    for (const node of ['one', 'two', 'three']) {
      objects[`${WEB}-${node}`] = podOf(`web-${node}`, { node })
      edit(`${WEB}-${node}`, { spec })
    }
    await watchFor(32)
    state.off = ['three']
    await watchFor(60)
    expect(`${WEB}-three` in objects).toBe(stays)
  })
})

describe('a host whose kernel answers while its Lease is late', () => {
  it.each(
    [
      ['all its programs hang', 'ignored', 'ignored', false, true],
      ['it hangs, and a policy hides its pod', 'ignored', 'unreachable', true, true],
      ['k3s and its pods were killed', 'refused', 'unreachable', false, true],
      ['k3s restarts', 'refused', 'closed', false, false],
      ['k3s restarts, and a policy hides its pod', 'refused', 'unreachable', true, false],
      ['only k3s hangs', 'ignored', 'closed', false, false],
    ].map(([title, kubelet, pod, hasPolicy, isEvicted]) => ({ title, kubelet, pod, hasPolicy, isEvicted })),
  )(
    'if $title, its pod is evicted once the Node is NotReady: $isEvicted',
    async ({ kubelet, pod, hasPolicy, isEvicted }) => {
      const { objects, edit, watchFor, state, conntrack } = openCluster()
      objects[WEB] = podOf('web')
      edit(WEB, { spec: { containers: [{ ports: [{ containerPort: 80 }] }] }, status: { podIP: 'pod' } })
      objects['/apis/networking.k8s.io/v1/namespaces/shop/networkpolicies?limit=1'] = {
        items: hasPolicy ? [{}] : [],
      }
      conntrack.listing = () =>
        'tcp 6 9 SYN_SENT src=10.42.0.2 dst=10.43.0.9 sport=1 dport=80 [UNREPLIED] src=10.42.2.2 '
      await watchFor(32)
      state.replies = { three: kubelet, pod }
      await watchFor(60)
      expect(state.changes).toEqual([])
      edit('/api/v1/nodes/three', { status: { conditions: [{ type: 'Ready', status: 'Unknown' }] } })
      await watchFor(6)
      expect(!(WEB in objects)).toBe(isEvicted)
      await watchFor(10)
      expect(conntrack.deleted.length > 0).toBe(isEvicted)
    },
  )
})
