import { describe, expect, it } from 'vitest'
import type { HostReader } from '../../host/host.ts'
import { inspectLateWorkloads } from './node-workloads.ts'

const CNPG = 'postgresql.cnpg.io/v1'
const CLUSTER = `/apis/${CNPG}/namespaces/shop/clusters/db`
const PODS = '/api/v1/namespaces/shop/pods'
const METRICS = '/apis/metrics.k8s.io/v1beta1'

const podOf = (apiVersion: string, kind: string, name = 'db') => ({
  metadata: {
    name: 'db-2',
    namespace: 'shop',
    ownerReferences: [{ apiVersion, kind, name, controller: true }],
  },
  spec: { nodeName: 'two', restartPolicy: 'Always' },
  status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] },
})
const resources = (name: string, kind: string) => ({
  resources: [
    { name: `${name}/status`, kind, namespaced: true },
    { name, kind, namespaced: true },
  ],
})
const scale = (spec: object) => ({ kind: 'Scale', apiVersion: 'autoscaling/v1', spec })

/** Cluster API has a kind `Cluster` too, and metrics-server's pod has been evicted. */
const OBJECTS = {
  '/apis': {
    groups: ['cluster.x-k8s.io/v1beta1', 'metrics.k8s.io/v1beta1', CNPG].map((groupVersion) => ({
      preferredVersion: { groupVersion },
    })),
  },
  '/apis/cluster.x-k8s.io/v1beta1': resources('clusters', 'Cluster'),
  [`/apis/${CNPG}`]: resources('clusters', 'Cluster'),
  [CLUSTER]: { metadata: { name: 'db' }, status: { phase: 'Failing over' } },
  [PODS]: { items: [podOf(CNPG, 'Cluster')] },
}

const problemsOf = async (name: string, changes: Record<string, object | undefined>) => {
  const objects: Record<string, object | undefined> = { ...OBJECTS, ...changes }
  const get: HostReader['kube']['get'] = async (_identity, path) => {
    const found = objects[path.split('?')[0] ?? '']
    if (found !== undefined) return { status: 200, body: JSON.stringify(found) }
    return { status: path === METRICS ? 503 : 404, body: '' }
  }
  const before = { workloads: [{ name, ready: 3, isDaemonSet: false }], volumes: [], containers: [] }
  const params = { node: 'one', before, hasRebooted: false, returns: true }
  const { workloads } = await inspectLateWorkloads({ kube: { get } } as HostReader, params)
  return workloads.map(({ problem }) => problem.replace(/ pods ready.*/, '')).join()
}

describe('a custom resource that had three ready pods', () => {
  const none = { [PODS]: { items: [] } }
  it.each([
    ['has no scale subresource', {}, 'has 1 of 3'],
    ['was scaled up', { [`${CLUSTER}/scale`]: scale({ replicas: 5 }) }, 'has 1 of 3'],
    ['was scaled to two', { [`${CLUSTER}/scale`]: scale({ replicas: 2 }) }, 'has 1 of 2'],
    ['was scaled to zero', { [`${CLUSTER}/scale`]: scale({}) }, ''],
    ['is being deleted', { [CLUSTER]: { metadata: { deletionTimestamp: '2026-12-20T14:00:00Z' } } }, ''],
    [
      'has run to its end',
      { [CLUSTER]: { metadata: {}, status: { completionTime: '2026-12-20T14:00:00Z' } } },
      '',
    ],
    ['is still running', { [CLUSTER]: { metadata: {}, status: { finishedAt: null } } }, 'has 1 of 3'],
    ['has no pod left', none, 'has 0 of 3'],
    ['was deleted with its pods', { ...none, [CLUSTER]: undefined }, ''],
    ['was deleted with its CRD', { ...none, '/apis': { groups: [] } }, ''],
  ])('and %s', async (_, changes, expected) => {
    expect(await problemsOf('Cluster shop/db', changes)).toBe(expected)
  })
})

it("OpenKruise's StatefulSet isn't taken for a deleted one of Kubernetes", async () => {
  const version = 'apps.kruise.io/v1beta1'
  const objects = {
    [PODS]: { items: [podOf(version, 'StatefulSet')] },
    [`/apis/${version}`]: resources('statefulsets', 'StatefulSet'),
    [`/apis/${version}/namespaces/shop/statefulsets/db`]: { metadata: {} },
  }
  expect(await problemsOf('StatefulSet shop/db', objects)).toBe('has 1 of 3')
})

it.each([
  [3, 'has 1 of 3'],
  [1, ''],
])(
  'the ReplicaSet of an Argo Rollout is expected to have its own %i replicas',
  async (replicas, expected) => {
    const pod = podOf('apps/v1', 'ReplicaSet', 'web-6cf78c')
    const labelled = {
      ...pod,
      metadata: { ...pod.metadata, labels: { 'rollouts-pod-template-hash': '6cf78c' } },
    }
    const objects = {
      [PODS]: { items: [labelled] },
      '/apis/apps/v1/namespaces/shop/replicasets/web-6cf78c': { metadata: {}, spec: { replicas } },
    }
    expect(await problemsOf('ReplicaSet shop/web-6cf78c', objects)).toBe(expected)
  },
)
