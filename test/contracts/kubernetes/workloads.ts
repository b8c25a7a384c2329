import { onTestFinished } from 'vitest'
import type { TestCluster } from '../../kit/kubernetes/cluster.ts'
import { isReady, type Pod } from '../../kit/kubernetes/objects.ts'
import { until } from '../../kit/kubernetes/until.ts'

const PODS = '/api/v1/namespaces/default/pods'

/** A workload's manifest. `spec` and `pod` are YAML mapping entries, for its own spec and its pods'. */
export const workload = (kind: string, name: string, { spec = '', pod = '' } = {}): string => `
---
apiVersion: apps/v1
kind: ${kind}
metadata: { name: ${name} }
spec:
  ${spec}
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} } }
    spec:
      ${pod}
      containers: [{ name: ${name}, image: ${name} }]
`

/** A StatefulSet `db`, whose pod has a local-path volume. */
export const DATABASE = workload('StatefulSet', 'db', {
  spec: 'volumeClaimTemplates: [{ metadata: { name: data }, spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } } }]',
})

/** Returns the Nodes of an application's ready pods, without those that are being deleted. */
export const nodesServing = async (cluster: TestCluster, app: string): Promise<string[]> =>
  (await cluster.list<Pod>(`${PODS}?labelSelector=app=${app}`))
    .filter((pod) => isReady(pod) && pod.metadata.deletionTimestamp === undefined)
    .map(({ spec }) => spec.nodeName ?? '')
    .toSorted()

export const untilServing = (cluster: TestCluster, app: string, nodes: readonly string[]): Promise<boolean> =>
  until(
    `${app} runs on ${nodes.join()}`,
    async () => (await nodesServing(cluster, app)).join() === nodes.join(),
  )

const removeAll = async (cluster: TestCluster, manifest: string): Promise<void> => {
  await cluster.kubectl('delete --ignore-not-found --wait=false -f -', manifest)
  await until('the pods are gone', async () => {
    await cluster.change('DELETE', `${PODS}?gracePeriodSeconds=0`)
    return (await cluster.list('/apis/apps/v1/replicasets')).length + (await cluster.list(PODS)).length === 0
  })
  await cluster.kubectl('delete persistentvolumeclaims --all')
}

/** Applies a manifest for this test, while the Node `one` is cordoned, and waits for its `count` pods. */
export const deployOnTwo = async (cluster: TestCluster, manifest: string, count: number): Promise<void> => {
  onTestFinished(() => removeAll(cluster, manifest))
  await cluster.change('PATCH', '/api/v1/nodes/one', { spec: { unschedulable: true } })
  await cluster.apply(manifest)
  await until(
    'the pods are ready',
    async () => (await cluster.list<Pod>(PODS)).filter(isReady).length === count,
  )
  await cluster.change('PATCH', '/api/v1/nodes/one', { spec: { unschedulable: null } })
}

/** Replaces the Node `two` with a new one, and removes the hooks. */
export const resetNodeTwo = async (cluster: TestCluster): Promise<void> => {
  delete cluster.hooks.start
  delete cluster.hooks.stop
  await cluster.send('DELETE', '/api/v1/nodes/two')
  await cluster.addNode('two')
}
