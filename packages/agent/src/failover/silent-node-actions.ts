import type { FailoverAction } from '../core/failover/node-watch.ts'
import {
  choosePodsToEvict,
  forbidsTwoCopies,
  isStateless,
  notReadyPatchOf,
  SilentNodeSchema,
  type SilentPod,
  SilentPodSchema,
  StrategySchema,
} from '../core/failover/silent-node.ts'
import { parseWorkloadName, podNameOf, workloadOf } from '../core/kubernetes/workload-pods.ts'
import type { HostWriter } from '../host/host.ts'
import { readCandidates } from '../host/read/candidates.ts'
import { listObjects, readObject } from '../host/read/kube-objects.ts'
import { changeObject } from '../steps/kubernetes/admin-api.ts'
import { patchUnlessChanged } from './objects.ts'

/** Resolves with the line to log if the action is complete, or with null if the action must be repeated. */
type Action = (host: HostWriter, node: string) => Promise<string | null>

const listPods = (host: HostWriter, node: string): Promise<readonly SilentPod[]> =>
  listObjects(host, `/api/v1/pods?fieldSelector=spec.nodeName%3D${node}`, SilentPodSchema)

const podPathOf = ({ metadata }: SilentPod): `/${string}` =>
  `/api/v1/namespaces/${metadata.namespace}/pods/${metadata.name}`

/**
 * Marks the pods as not ready, and then the Node. Kubernetes's node controller marks the pods only if it has
 * changed the Node's condition itself.
 */
const markNotReady: Action = async (host, node) => {
  const time = new Date().toISOString().replace(/\.\d+Z$/, 'Z')
  let isComplete = true
  for (const pod of await listPods(host, node)) {
    const patch = notReadyPatchOf(pod, 'False', time)
    if (patch !== null && !(await patchUnlessChanged(host, `${podPathOf(pod)}/status`, patch)))
      isComplete = false
  }
  if (!isComplete) return null
  const object = await readObject(host, `/api/v1/nodes/${node}`, SilentNodeSchema)
  const patch = object && notReadyPatchOf(object, 'Unknown', time)
  if (patch !== null && !(await patchUnlessChanged(host, `/api/v1/nodes/${node}/status`, patch))) return null
  return `${node} is silent, so its Node and pods are marked as not ready`
}

const allowsTwoCopies = async (host: HostWriter, pod: SilentPod): Promise<boolean> => {
  const { kind, namespace, name } = parseWorkloadName(workloadOf(pod) ?? '')
  if (kind !== 'Deployment') return true
  const path = `/apis/apps/v1/namespaces/${namespace}/deployments/${name}` as const
  const deployment = await readObject(host, path, StrategySchema)
  return deployment === null || !forbidsTwoCopies(deployment)
}

/** An ordinary deletion: the pod stays Terminating until its kubelet is back, and is replaced meanwhile. */
const evict: Action = async (host, node) => {
  const stateless: SilentPod[] = []
  for (const pod of (await listPods(host, node)).filter(isStateless))
    if (await allowsTwoCopies(host, pod)) stateless.push(pod)
  const evicted = stateless.length === 0 ? [] : choosePodsToEvict(stateless, await readCandidates(host))
  for (const pod of evicted) await changeObject(host, { method: 'DELETE', path: podPathOf(pod) })
  const kept = stateless.filter((pod) => !evicted.includes(pod)).map(podNameOf)
  const rest = kept.length === 0 ? '' : `; no other Node fits ${kept.join(', ')}`
  return `${node} doesn't respond, so its stateless pods are evicted: ${evicted.map(podNameOf).join(', ') || 'none'}${rest}`
}

export const SILENT_NODE_ACTIONS: Readonly<Record<FailoverAction, Action>> = {
  'mark-not-ready': markNotReady,
  evict,
}
