// Drains on a real API server, with Kubernetes's own evictions and budgets. They run on `one`, and drain `two`.
import type { StepParams } from '@drover/protocol'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { startCluster, type TestCluster } from '../../kit/kubernetes/cluster.ts'
import { defineCustomResources } from '../../kit/kubernetes/custom-resources.ts'
import type { Node, Pod } from '../../kit/kubernetes/objects.ts'
import { hasKubernetes } from '../../kit/kubernetes/programs.ts'
import { until } from '../../kit/kubernetes/until.ts'
import { runTwice } from './run-twice.ts'
import { DATABASE, deployOnTwo, nodesServing, resetNodeTwo, untilServing, workload } from './workloads.ts'

const TWO = '/api/v1/nodes/two'
const LONGHORN = '/apis/longhorn.io/v1beta2/namespaces/longhorn-system'

const WEB = workload('Deployment', 'web', {
  spec: 'replicas: 2',
  pod: 'volumes: [{ name: cache, emptyDir: {} }]',
})

const budget = (name: string, spec: string): string => `
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: ${name} }
spec: { ${spec} }
`
const webBudget = (min: number): string => budget('web', `minAvailable: ${String(min)}, selector: {}`)

const BARE_POD = `
---
apiVersion: v1
kind: Pod
metadata: { name: debug }
spec: { containers: [{ name: debug, image: busybox }] }
`

const longhornObject = (kind: string, name: string, spec: Readonly<Record<string, unknown>>): object => ({
  apiVersion: 'longhorn.io/v1beta2',
  kind,
  metadata: { name, namespace: 'longhorn-system', labels: { longhornnode: spec['nodeID'] } },
  spec,
})
const replicaOn = (nodeID: string): object =>
  longhornObject('Replica', `data-${nodeID}`, {
    volumeName: 'data',
    nodeID,
    healthyAt: '2026-01-01T00:00:00Z',
  })

describe.runIf(hasKubernetes('drains'))('node.drain', () => {
  let cluster: TestCluster
  beforeAll(async () => void (cluster = await startCluster()))
  afterAll(() => cluster.stop())
  beforeEach(() => resetNodeTwo(cluster))

  const startDrain = (params: Partial<StepParams<'node.drain'>> = {}) => {
    const messages: string[] = []
    const end = cluster.hostOf('one').runStep('node.drain', params, {
      progress: ({ detail }) => {
        if (detail !== '') messages.push(detail)
      },
    })
    return { end, untilWaiting: () => until('the drain says what it waits for', () => messages.at(-1)) }
  }
  const drainTwice = (params: Partial<StepParams<'node.drain'>> = {}) =>
    runTwice(cluster, [TWO], () => startDrain(params).end)
  const podsOnTwo = async () =>
    (await cluster.list<Pod>('/api/v1/pods?fieldSelector=spec.nodeName=two')).map(
      ({ metadata }) => metadata.name,
    )
  const isCordoned = async () => (await cluster.get<Node>(TWO))?.spec.unschedulable === true

  it("moves what can move, leaves a DaemonSet's pod, and node.uncordon brings back the pod of a local volume", async () => {
    const manifest = WEB + DATABASE + workload('DaemonSet', 'logs')
    await deployOnTwo(cluster, manifest, 5)
    await drainTwice()
    expect(await podsOnTwo()).toEqual([expect.stringMatching(/^logs-/)])
    await untilServing(cluster, 'web', ['one', 'one'])
    await runTwice(cluster, [TWO], () => cluster.hostOf('one').runStep('node.uncordon'))
    await untilServing(cluster, 'db', ['two'])
    await cluster.apply(manifest)
  })

  it('a pod without a controller fails the drain, which names it and the data at stake, and uncordons the Node', async () => {
    await deployOnTwo(cluster, BARE_POD + WEB + DATABASE, 4)
    const end = JSON.stringify(await startDrain().end)
    expect(end).toContain('of two elsewhere: default/debug. Delete them')
    expect(end).toMatch(/default\/db-0 \(PersistentVolume pvc-.*default\/web-\S+ \(emptyDir cache\)/)
    expect(await isCordoned()).toBe(false)
    expect(await podsOnTwo()).toHaveLength(4)
  })

  it('a forced drain deletes pods that have no controller or an exhausted budget', async () => {
    await deployOnTwo(cluster, BARE_POD + WEB + webBudget(2), 3)
    await drainTwice({ force: true })
    expect(await podsOnTwo()).toEqual([])
  })

  it('waits for an exhausted budget and names only that one, until the user relaxes it', async () => {
    // An empty selector covers every pod, and a missing one none.
    await deployOnTwo(cluster, WEB + webBudget(2) + budget('unused', 'minAvailable: 1'), 2)
    const drain = startDrain()
    const message = await drain.untilWaiting()
    const serving = await nodesServing(cluster, 'web')
    await cluster.apply(webBudget(0))
    expect(await drain.end).toMatchObject({ type: 'DONE' })
    expect(serving).toEqual(['two', 'two'])
    expect(message).toMatch(
      /PodDisruptionBudget default\/web \(disruptionsAllowed: 0 since \S+\) holds default\/web-/,
    )
    expect(message).not.toContain('unused')
  })

  it("with `keepReady`, a workload's last ready pod stays until its replacement is ready", async () => {
    await deployOnTwo(cluster, WEB, 2)
    const { promise: started, resolve } = Promise.withResolvers<'ready'>()
    cluster.hooks.start = () => started
    const drain = startDrain({ keepReady: { workloads: ['Deployment default/web'], seconds: 300 } })
    expect(await drain.untilWaiting()).toContain('is the last ready pod of Deployment default/web')
    expect(await nodesServing(cluster, 'web')).toEqual(['two'])
    resolve('ready')
    expect(await drain.end).toMatchObject({ type: 'DONE' })
    await untilServing(cluster, 'web', ['one', 'one'])
  })

  it("a Node that leaves waits for Longhorn to copy its last replica, and node.delete removes Longhorn's records", async () => {
    await defineCustomResources(cluster, ['Node', 'Replica', 'Volume'])
    await cluster.kubectl('create namespace longhorn-system')
    const node = longhornObject('Node', 'two', { allowScheduling: true })
    await cluster.apply([node, longhornObject('Volume', 'data', {}), replicaOn('two')])
    const drain = startDrain({ returns: undefined })
    expect(await drain.untilWaiting()).toContain('the last healthy Longhorn replica of data')
    expect(await isCordoned()).toBe(true)
    const path = `${LONGHORN}/nodes/two`
    expect((await cluster.get(path))?.spec).toEqual({ allowScheduling: false, evictionRequested: true })
    await cluster.apply([replicaOn('one')])
    expect(await drain.end).toMatchObject({ type: 'DONE' })
    await drainTwice({ returns: undefined })
    expect((await cluster.get(path))?.spec).toEqual({ allowScheduling: true, evictionRequested: false })
    await cluster.apply([node])

    await runTwice(cluster, [], () =>
      cluster.hostOf('one').runStep('node.delete', { role: 'agent', longhorn: true }),
    )
    expect(await cluster.get(path)).toBeNull()
    expect(await cluster.list(`${LONGHORN}/replicas`)).toMatchObject([{ spec: { nodeID: 'one' } }])
  })
})
