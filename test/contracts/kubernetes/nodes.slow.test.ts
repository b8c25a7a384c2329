// The steps that change a Node, on a real API server. They run on `one`, and change `two`.
import { setTimeout as delay } from 'node:timers/promises'
import { DRAINED_LABEL, type StepKind, type StepParams } from '@drover/protocol'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { inspectNodeLabels } from '../../../packages/agent/src/inventory/inspections/node-labels.ts'
import { startCluster, type TestCluster } from '../../kit/kubernetes/cluster.ts'
import { defineCustomResources } from '../../kit/kubernetes/custom-resources.ts'
import type { Node } from '../../kit/kubernetes/objects.ts'
import { hasKubernetes } from '../../kit/kubernetes/programs.ts'
import { STEP_TEST_PARAMS } from '../step/step-case.ts'
import { runTwice } from './run-twice.ts'
import { DATABASE, deployOnTwo, resetNodeTwo, untilServing, workload } from './workloads.ts'

const TWO = '/api/v1/nodes/two'
const LEASES = '/apis/coordination.k8s.io/v1/namespaces'
const OUT_OF_SERVICE = 'node.kubernetes.io/out-of-service'

describe.runIf(hasKubernetes('steps for Nodes'))('steps for Nodes', () => {
  let cluster: TestCluster
  beforeAll(async () => void (cluster = await startCluster()))
  afterAll(() => cluster.stop())
  beforeEach(() => resetNodeTwo(cluster))

  const step = <K extends StepKind>(kind: K, params: Partial<StepParams<K>> = {}) =>
    runTwice(cluster, [TWO], () => cluster.hostOf('one').runStep(kind, params))
  const two = async (): Promise<Node> => (await cluster.get<Node>(TWO)) ?? expect.fail('two is gone')
  const taints = async () => ((await two()).spec.taints ?? []).map(({ key }) => key)

  it("node.cordon makes a drain's cordon permanent, and node.uncordon lifts that only with `always`", async () => {
    await step('node.drain')
    expect((await two()).metadata.labels).toHaveProperty([DRAINED_LABEL])
    await step('node.cordon')
    await step('node.uncordon')
    expect((await two()).spec.unschedulable).toBe(true)
    await step('node.uncordon', { always: true })
    expect((await two()).spec.unschedulable).toBeUndefined()
  })

  it("node.label sets and removes its labels and taints, and the user's own still apply", async () => {
    const own = (zone: string) => [
      { apiVersion: 'v1', kind: 'Node', metadata: { name: 'two', labels: { zone } } },
    ]
    await cluster.apply(own('a'))
    await cluster.kubectl('taint node two mine:PreferNoSchedule')
    const given = [
      'example.com/tier=web',
      'node-role.kubernetes.io/worker=',
      'gpu=:NoExecute',
      'a=b:NoSchedule',
    ]
    await step('node.label', { given })
    await cluster.apply(own('b'))
    expect(await two()).toMatchObject({
      metadata: { labels: { zone: 'b', 'example.com/tier': 'web', 'node-role.kubernetes.io/worker': '' } },
      spec: { taints: [{ key: 'mine' }, { key: 'gpu', effect: 'NoExecute' }, { key: 'a', value: 'b' }] },
    })
    await step('node.label', { given: [] })
    expect(await taints()).toEqual(['mine'])
    expect(Object.keys((await two()).metadata.labels ?? {})).toEqual([
      'kubernetes.io/hostname',
      'kubernetes.io/os',
      'zone',
    ])
  })

  it("node.label gives a Node the labels and taints that were read from it, and they stay the user's", async () => {
    const read = (node = 'two') => inspectNodeLabels(cluster.hostOf('one').host, { node })
    await step('node.label', { given: ['tier=web'] })
    await cluster.kubectl(
      'label node two rack=3 node-role.kubernetes.io/worker= node-role.kubernetes.io/etcd=true',
    )
    await cluster.kubectl('taint node two gpu:NoSchedule')
    await step('node.drain')
    const kept = (await read()) ?? []
    expect(kept).toEqual(['node-role.kubernetes.io/worker=', 'rack=3', 'gpu=:NoSchedule'])
    await cluster.kubectl('label node two rack- node-role.kubernetes.io/worker-')
    await cluster.kubectl('taint node two gpu-')
    await step('node.label', { given: ['drover/rejoined=now'], kept })
    await step('node.label', { given: [] })
    expect([await read(), await read('gone')]).toEqual([kept, null])
  })

  it('a Node with 600 labels, as from hardware discovery, is labelled, drained and uncordoned', async () => {
    const names = Array.from(
      { length: 600 },
      (_, at) => `feature.node.kubernetes.io/pci-device-${String(at)}.present`,
    )
    await cluster.change('PATCH', TWO, {
      metadata: { labels: Object.fromEntries(names.map((name) => [name, 'true'])) },
    })
    await step('node.label', { given: ['tier=web'] })
    await step('node.drain')
    await step('node.uncordon')
    expect((await two()).metadata.labels).toHaveProperty('tier', 'web')
    expect((await two()).spec.unschedulable).toBeUndefined()
  })

  it('node.declare-off refuses a ready Node, and leaves it as it is', async () => {
    const end = await cluster.hostOf('one').runStep('node.declare-off')
    expect(end).toMatchObject({ code: 'declare-off.answers' })
    expect(await taints()).toEqual([])
  })

  it('node.declare-off frees the pods of a dead Node, and node.reinstate takes the Node back', async () => {
    const manifest = DATABASE + workload('StatefulSet', 'queue')
    await deployOnTwo(cluster, manifest, 2)
    await cluster.powerOff('two')
    const one = cluster.hostOf('one')
    // The step has to outwait Kubernetes's garbage collection of pods, which runs every 20 s.
    const host = { ...one.host, pause: (ms: number) => delay(Math.min(ms, 2_000)) }
    const end = await runTwice(cluster, [TWO], () => one.runStep('node.declare-off', {}, { host }))
    const pods = [
      { name: 'default/db-0', state: 'local-volume' },
      { name: 'default/queue-0', state: 'freed' },
    ]
    expect(end).toMatchObject({ result: { pods } })
    await untilServing(cluster, 'queue', ['one'])

    expect(await one.runStep('node.reinstate', { always: undefined })).toMatchObject({
      code: 'declare-off.not-back',
    })
    await cluster.powerOn('two')
    expect(await taints()).toEqual([OUT_OF_SERVICE])
    const leases = `${LEASES}/kube-node-lease/leases`
    await cluster.change('POST', leases, { metadata: { name: 'two' }, spec: { leaseDurationSeconds: 40 } })
    const spec = { renewTime: new Date().toISOString().replace('Z', '000Z') }
    const renewing = { ...one.host, pause: () => cluster.change('PATCH', `${leases}/two`, { spec }) }
    await runTwice(cluster, [TWO], () =>
      one.runStep('node.reinstate', { always: undefined }, { host: renewing }),
    )
    expect(await taints()).toEqual([])
    await untilServing(cluster, 'db', ['two'])
    await cluster.apply(manifest)
  })

  it("node.delete removes a server's Node, password and snapshot records, and releases its Leases", async () => {
    await defineCustomResources(cluster, ['ETCDSnapshotFile'])
    const records = '/apis/k3s.cattle.io/v1/etcdsnapshotfiles'
    const secrets = '/api/v1/namespaces/kube-system/secrets'
    const leases = `${LEASES}/kube-system/leases`
    for (const [node, lease] of Object.entries({ one: 'k3s', two: 'k3s-etcd' })) {
      const metadata = { name: node, labels: { 'etcd.k3s.cattle.io/snapshot-storage-node': node } }
      await cluster.change('POST', records, {
        apiVersion: 'k3s.cattle.io/v1',
        kind: 'ETCDSnapshotFile',
        metadata,
      })
      await cluster.change('POST', secrets, { metadata: { name: `${node}.node-password.k3s` } })
      await cluster.change('POST', leases, { metadata: { name: lease }, spec: { holderIdentity: node } })
    }
    await step('node.delete')
    expect(await cluster.get(TWO)).toBeNull()
    expect(await cluster.list(records)).toMatchObject([{ metadata: { name: 'one' } }])
    expect(await cluster.list(secrets)).toMatchObject([{ metadata: { name: 'one.node-password.k3s' } }])
    expect(await cluster.get(`${leases}/k3s`)).toMatchObject({ spec: { holderIdentity: 'one' } })
    expect(await cluster.get(`${leases}/k3s-etcd`)).toMatchObject({ spec: { holderIdentity: '' } })
  })

  it('node.delete releases the Lease of a third server that a snapshot has brought back', async () => {
    const path = `${LEASES}/kube-system/leases/k3s` as const
    await cluster.change('POST', '/api/v1/nodes', { metadata: { name: 'old' } })
    await cluster.change('PATCH', path, {
      spec: { holderIdentity: 'gone', renewTime: '2020-01-01T00:00:00.000000Z' },
    })
    const { runStep } = cluster.hostOf('one')
    expect(await runStep('node.delete', { node: 'old', role: 'agent' })).toMatchObject({ type: 'DONE' })
    expect(await cluster.get(path)).toMatchObject({ spec: { holderIdentity: '' } })
  })

  it("k3s.start gives a server's Node its new address", async () => {
    const path = '/api/v1/nodes/one'
    const one = cluster.hostOf('one')
    await cluster.kubectl('annotate node one k3s.io/internal-ip=10.0.0.11')
    const config = { ...STEP_TEST_PARAMS['k3s.config'].config, 'node-ip': '10.0.0.99' }
    expect(await one.runStep('k3s.config', { config })).toMatchObject({ type: 'DONE' })
    await runTwice(cluster, [path], () => one.runStep('k3s.start'))
    expect(await cluster.get(path)).toMatchObject({
      metadata: { annotations: { 'k3s.io/internal-ip': '10.0.0.99' } },
      status: { addresses: [{ address: '10.0.0.99' }, { address: 'one' }] },
    })
  })
})
