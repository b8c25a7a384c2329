import type { TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase } from '@drover/test/contracts/step/step-case.ts'
import { readHostState, updateHostState } from '@drover/test/kit/fake-host/host-state.ts'
import { mergePatch, objectAt } from '@drover/test/kit/k3s-double/src/api/kube-object.ts'
import { describe, expect, it } from 'vitest'
import type { HostWriter } from '../../host/host.ts'

const fresh = createPreparedHostFactory()

const OUT_OF_SERVICE = {
  key: 'node.kubernetes.io/out-of-service',
  value: 'nodeshutdown',
  effect: 'NoExecute',
}
const UNREACHABLE = {
  key: 'node.kubernetes.io/unreachable',
  effect: 'NoExecute',
  timeAdded: '2026-12-20T14:00:50Z',
}
const LEASE = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/two'
const ATTACHMENTS = '/apis/storage.k8s.io/v1/volumeattachments'
const CSI_VOLUME = 'kubernetes.io/csi/driver.longhorn.io^pvc-1'

const readiness = (status: string, more: object = {}) => ({
  status: { conditions: [{ type: 'Ready', status }], ...more },
})
const pod = (name: string, kind: string, { claim = '', tolerations = [] as object[] } = {}) => ({
  metadata: {
    name,
    namespace: 'shop',
    ownerReferences: [{ apiVersion: 'apps/v1', kind, name: 'db', controller: true }],
  },
  spec: {
    nodeName: 'two',
    tolerations: [
      { key: UNREACHABLE.key, operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 300 },
      ...tolerations,
    ],
    volumes: claim === '' ? [] : [{ name: 'data', persistentVolumeClaim: { claimName: claim } }],
  },
  status: { phase: 'Running' },
})
const attachment = (nodeName: string, persistentVolumeName: string) => ({
  spec: { attacher: 'driver.longhorn.io', nodeName, source: { persistentVolumeName } },
})

/** A server whose Node `two` has stopped reporting. `whilePaused` stands for what happens as a step waits. */
const startCluster = async () => {
  const root = await fresh('node.declare-off')
  let attempt = 0
  const lists: Record<string, object[]> = {}
  const cluster = {
    lists,
    renewals: 0,
    pauses: [] as number[],
    whilePaused: (): void => undefined,
    patchNode: (patch: object) =>
      updateHostState(root, ({ patched }) => void (patched['two'] = mergePatch(patched['two'], patch))),
    taints: () => objectAt(readHostState(root).patched['two'], 'spec')['taints'] as object[],
    run: (kind: 'node.declare-off' | 'node.reinstate' | 'node.label', more: object = {}) => {
      attempt += 1
      const params = { cluster: 'home', incarnation: 1, node: 'two', ...more }
      return executeStepOnFakeHost({
        root,
        order: { ...orderForCase(kind), params, attempt } as TypedOrder,
        host,
      })
    },
  }
  const base = fakeHostAt(root)
  const get: HostWriter['kube']['get'] = async (identity, path) => {
    // The kubelet's clock is years ahead, which mustn't matter.
    const spec = {
      leaseDurationSeconds: 40,
      renewTime: `2031-01-01T00:00:0${String(cluster.renewals)}.000000Z`,
    }
    if (path === LEASE) return { status: 200, body: JSON.stringify({ spec }) }
    const items = lists[path.split('?')[0] ?? '']
    return items === undefined
      ? base.kube.get(identity, path)
      : { status: 200, body: JSON.stringify({ items }) }
  }
  const pause = async (ms: number): Promise<void> => {
    cluster.pauses.push(ms)
    cluster.whilePaused()
  }
  const host = { ...base, kube: { ...base.kube, get }, pause }
  cluster.patchNode({ spec: { taints: [UNREACHABLE] } })
  return cluster
}

describe('node.declare-off', () => {
  it('adds the taint, and reports what Kubernetes has freed and what it leaves', async () => {
    const cluster = await startCluster()
    const tolerant = pod('agent-0', 'StatefulSet', { tolerations: [{ operator: 'Exists' }] })
    Object.assign(cluster.lists, {
      '/api/v1/pods': [
        pod('db-0', 'StatefulSet', { claim: 'data-db-0' }),
        pod('files-5d-x', 'ReplicaSet', { claim: 'files' }),
        pod('web-7c-y', 'ReplicaSet'),
        tolerant,
      ],
      [ATTACHMENTS]: [attachment('two', 'pvc-1'), attachment('one', 'pvc-2')],
      '/api/v1/persistentvolumes': [
        { spec: { claimRef: { namespace: 'shop', name: 'data-db-0' }, csi: { volumeHandle: 'pvc-1' } } },
        {
          spec: {
            claimRef: { namespace: 'shop', name: 'files' },
            local: { path: '/var/lib/rancher/k3s/storage/x' },
          },
        },
      ],
    })
    cluster.whilePaused = () => {
      if (cluster.pauses.length === 2) cluster.lists['/api/v1/pods'] = [tolerant]
      if (cluster.pauses.length === 3) cluster.lists[ATTACHMENTS] = [attachment('one', 'pvc-2')]
    }
    expect(await cluster.run('node.declare-off')).toMatchObject({
      type: 'DONE',
      result: {
        pods: [
          { name: 'shop/db-0', state: 'freed' },
          { name: 'shop/files-5d-x', state: 'local-volume' },
          { name: 'shop/agent-0', state: 'tolerates' },
        ],
        volumes: [{ name: 'pvc-1', isDetached: true }],
      },
    })
    expect(cluster.taints()).toMatchObject([UNREACHABLE, OUT_OF_SERVICE])
    expect(cluster.pauses).toEqual([12_000, 2000, 2000])
  })

  it('names a pod that is never deleted, and keeps the taint', async () => {
    const cluster = await startCluster()
    cluster.lists['/api/v1/pods'] = [pod('db-0', 'StatefulSet')]
    expect(await cluster.run('node.declare-off')).toMatchObject({ result: { pods: [{ state: 'remains' }] } })
    expect(cluster.taints()).toHaveLength(2)
  })

  type Cluster = Awaited<ReturnType<typeof startCluster>>
  it.each([
    ['its Node is Ready', (cluster: Cluster) => cluster.patchNode(readiness('True'))],
    ['its kubelet still reports to Kubernetes', (cluster: Cluster) => cluster.patchNode(readiness('False'))],
    ['its kubelet is renewing its Lease', (cluster: Cluster) => void (cluster.renewals += 1)],
  ])('refuses if, at the last moment, %s', async (sign, revive) => {
    const cluster = await startCluster()
    cluster.whilePaused = () => revive(cluster)
    expect(await cluster.run('node.declare-off')).toMatchObject({
      code: 'declare-off.answers',
      message: `two may still be running: ${sign}`,
    })
    expect(cluster.taints()).toEqual([UNREACHABLE])
  })

  it("neither takes over nor removes a taint that a user set after removing Drover's", async () => {
    const cluster = await startCluster()
    await cluster.run('node.declare-off')
    cluster.patchNode({ spec: { taints: [OUT_OF_SERVICE] } })
    expect(await cluster.run('node.declare-off')).toMatchObject({ code: 'declare-off.foreign-taint' })
    expect(await cluster.run('node.reinstate', { always: true })).toMatchObject({ result: { wasOff: false } })
    expect(cluster.taints()).toEqual([OUT_OF_SERVICE])
  })
})

describe('node.reinstate', () => {
  const attached = { volumesInUse: [CSI_VOLUME], volumesAttached: [{ name: CSI_VOLUME, devicePath: '' }] }
  it.each([
    ['has returned', readiness('True'), 1, null],
    ['uses a volume that is attached to it', readiness('True', attached), 1, null],
    ['is not Ready', readiness('False'), 1, "its Node isn't Ready"],
    ['is Ready only in a restored snapshot', readiness('True'), 0, "its kubelet isn't renewing its Lease"],
    [
      'still has a detached volume mounted',
      readiness('True', { volumesInUse: [CSI_VOLUME] }),
      1,
      `its kubelet hasn't unmounted ${CSI_VOLUME} yet`,
    ],
  ])('for a Node that %s', async (...[, patch, renewals, reason]) => {
    const cluster = await startCluster()
    await cluster.run('node.declare-off')
    cluster.patchNode(patch)
    cluster.whilePaused = () => void (cluster.renewals += renewals)
    expect(await cluster.run('node.reinstate')).toMatchObject(
      reason === null ? { result: { wasOff: true } } : { message: `two stays out of service: ${reason}` },
    )
    expect(cluster.taints()).toMatchObject(reason === null ? [UNREACHABLE] : [UNREACHABLE, OUT_OF_SERVICE])
  })

  it("removes the taint of a host that is still off if a person asks, also after the spec's taints have changed", async () => {
    const cluster = await startCluster()
    await cluster.run('node.declare-off')
    await cluster.run('node.label', { member: 'h-aaaaaaaaaaaaaaaa', given: ['gpu=yes:NoSchedule'] })
    expect(cluster.taints()).toMatchObject([UNREACHABLE, OUT_OF_SERVICE, { key: 'gpu' }])
    expect(await cluster.run('node.reinstate', { always: true })).toMatchObject({ result: { wasOff: true } })
    expect(cluster.taints()).toMatchObject([UNREACHABLE, { key: 'gpu' }])
  })
})
