import { describe, expect, it } from 'vitest'
import type { HostReader } from '../../host/host.ts'
import { inspectInterruptions } from './interruptions.ts'
import { inspectLateWorkloads, inspectNodeWorkloads } from './node-workloads.ts'

const READY = { type: 'Ready', status: 'True' }
const UNSCHEDULABLE = { type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }

const pod = (nodeName?: string, { kind = 'ReplicaSet', spec = {}, conditions = [READY] } = {}) => ({
  metadata: {
    name: `web-${nodeName ?? 'new'}`,
    namespace: 'shop',
    labels: { app: 'web', 'pod-template-hash': 'abc' },
    ownerReferences: [{ kind, name: 'web-abc', controller: true }],
  },
  spec: { nodeName, ...spec },
  status: {
    phase: 'Running',
    conditions,
    containerStatuses: [{ containerID: `containerd://${(nodeName ?? '').padEnd(64, '0')}` }],
  },
})

/** A server whose API has these lists and objects, by the last part of their path. */
const serverWith = (objects: Readonly<Record<string, object | undefined>>): HostReader => {
  const get: HostReader['kube']['get'] = async (_identity, path) => {
    const found = objects[path.split('?')[0]?.split('/').at(-1) ?? '']
    const body = JSON.stringify(Array.isArray(found) ? { metadata: {}, items: found } : found)
    return found === undefined ? { status: 404, body: '' } : { status: 200, body }
  }
  return { kube: { get } } as HostReader
}
const deployment = (replicas: number) => ({ metadata: {}, spec: { replicas } })

describe('a Deployment that had two ready pods', () => {
  const pending = pod(undefined, { conditions: [UNSCHEDULABLE] })
  it.each([
    ['has one', { pods: [pod('two')], web: deployment(2) }, {}, 1],
    ['has two again', { pods: [pod('two'), pod('three')], web: deployment(2) }, {}, 0],
    ['was scaled up', { pods: [pod('two'), pod('three')], web: deployment(5) }, {}, 0],
    ['was scaled down', { pods: [pod('two')], web: deployment(1) }, {}, 0],
    ['was deleted', { pods: [] }, {}, 0],
    [
      'shows a pod from before the reboot',
      { pods: [pod('one'), pod('two')], web: deployment(2) },
      { hasRebooted: true },
      1,
    ],
    ['needs the Node that has returned', { pods: [pod('two'), pending], web: deployment(2) }, {}, 1],
    [
      'needs the Node that has left',
      { pods: [pod('two'), pending], web: deployment(2) },
      { returns: false },
      0,
    ],
  ])('and %s', async (...[, objects, params, late]) => {
    const before = {
      workloads: [{ name: 'Deployment shop/web', ready: 2, isDaemonSet: false }],
      volumes: [],
      containers: ['one000000000'],
    }
    const report = await inspectLateWorkloads(serverWith(objects), {
      node: 'one',
      before,
      hasRebooted: false,
      returns: true,
      ...params,
    })
    expect(report.workloads).toHaveLength(late)
  })
})

it("a Node's workloads leave out Jobs, and count only its own pod of a DaemonSet", async () => {
  const daemons = ['one', 'two'].map((node) => pod(node, { kind: 'DaemonSet' }))
  const pods = [
    pod('one'),
    pod('two'),
    pod('one', { kind: 'Job', spec: { restartPolicy: 'Never' } }),
    ...daemons,
  ]
  expect((await inspectNodeWorkloads(serverWith({ pods }), { node: 'one' })).workloads).toEqual([
    { name: 'DaemonSet shop/web-abc', ready: 1, isDaemonSet: true },
    { name: 'Deployment shop/web', ready: 2, isDaemonSet: false },
  ])
})

const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution'
const TAINTED = { taints: [{ key: 'gpu', effect: 'NoSchedule' }] }

it.each([
  ['fits elsewhere', {}, {}, undefined],
  ['meets a taint', {}, TAINTED, 'no-node'],
  ['tolerates the taint', { tolerations: [{ key: 'gpu', operator: 'Exists' }] }, TAINTED, undefined],
  ['selects its own Node', { nodeSelector: { host: 'one' } }, {}, 'no-node'],
  [
    'avoids the other replica',
    {
      affinity: {
        podAntiAffinity: {
          [REQUIRED]: [{ labelSelector: { matchLabels: { app: 'web' } }, topologyKey: 'host' }],
        },
      },
    },
    {},
    'no-node',
  ],
  ['requests too much', { containers: [{ resources: { requests: { memory: '1025Mi' } } }] }, {}, 'no-node'],
  [
    'requests what is free',
    { containers: [{ resources: { requests: { memory: '1G', cpu: '900m' } } }] },
    {},
    undefined,
  ],
  [
    'uses a local volume',
    { volumes: [{ persistentVolumeClaim: { claimName: 'data' } }] },
    {},
    'local-volume',
  ],
])('a pod that %s', async (...[, spec, otherNode, obstacle]) => {
  const status = { allocatable: { memory: '1Gi', cpu: '1' } }
  const server = serverWith({
    pods: [pod('one', { spec }), pod('two')],
    nodes: ['one', 'two'].map((name) => ({
      metadata: { name, labels: { host: name } },
      spec: name === 'two' ? otherNode : {},
      status,
    })),
    persistentvolumes: [
      { spec: { claimRef: { namespace: 'shop', name: 'data' }, local: { path: '/data' } } },
    ],
  })
  expect((await inspectInterruptions(server, { nodes: ['one'], returns: true })).items[0]?.obstacle).toBe(
    obstacle,
  )
})
