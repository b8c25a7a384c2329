// `kubectl drain` evicts all pods at once, which takes down a workload whose replicas share the Node.
import { DroverError } from '@drover/protocol'
import { kubectlTargetOf } from '../../core/kubernetes/stuck-drain.ts'
import {
  isServing,
  isUnschedulable,
  podNameOf,
  podsOfWorkload,
  type WorkloadPod,
} from '../../core/kubernetes/workload-pods.ts'
import type { HostWriter } from '../../host/host.ts'
import { poll } from '../../host/poll.ts'
import { createClusterApi } from '../../host/read/addons/cluster-api.ts'
import { nullIfUnavailable } from '../../host/read/kube-objects.ts'
import { explainMissingPods, listPodsBeside, readDesiredReplicas } from '../../host/read/workload-pods.ts'
import type { StepContext } from '../shared/step.ts'
import { cordon } from './nodes.ts'

const POLL_MS = 2_000
/** Short enough that the drain step still has time to evict the other pods. */
const MAX_WAIT_MS = 840_000

/** Returns false if a PodDisruptionBudget refuses. The drain then reports that budget. */
const evict = async (host: HostWriter, { metadata: { name, namespace } }: WorkloadPod): Promise<boolean> => {
  const response = await host.kube.change({
    method: 'POST',
    path: `/api/v1/namespaces/${namespace}/pods/${name}/eviction`,
    body: { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name, namespace } },
  })
  return response?.status !== 429 && !(response?.body.includes('PodDisruptionBudget') ?? false)
}

/** A workload's last ready pod, and why it has to stay. */
type HeldPod = { readonly pod: string; readonly reason: string }

/**
 * For each workload whose ready pods are all on this Node, evicts all but one of them. Returns the pods that
 * stay.
 */
const evictAllButLast = async (
  host: HostWriter,
  node: string,
  workloads: readonly string[],
): Promise<readonly HeldPod[]> => {
  const api = createClusterApi(host)
  const all = await listPodsBeside(api, workloads)
  const held: HeldPod[] = []
  for (const workload of workloads) {
    const pods = podsOfWorkload(all, workload, node)
    const serving = pods.filter(isServing)
    const [last, ...others] = serving
    if (last === undefined || serving.some(({ spec }) => spec.nodeName !== node)) continue
    // Waiting is pointless if no replacement fits anywhere, or none is wanted any more.
    if (pods.some(isUnschedulable) || ((await readDesiredReplicas(api, workload, pods)) ?? 2) < 2) continue
    const evicted = await Promise.all(others.map((pod) => evict(host, pod)))
    if (evicted.length > 0 && !evicted.includes(true)) continue
    const pod = podNameOf(last)
    const why = await explainMissingPods(api, workload, pods)
    held.push({
      pod,
      reason: `${pod} is the last ready pod of ${workload}, and its replacement isn't ready (${why})`,
    })
  }
  return held
}

/** Cordons the Node, and waits until each of the step's `keepReady` workloads has a ready pod elsewhere. */
export const moveReplicasFirst = async (
  host: HostWriter,
  context: StepContext<'node.drain'>,
): Promise<void> => {
  const { node, keepReady, force } = context.params
  if (keepReady === undefined || force === true) return
  const began = context.elapsed()
  const limit = Math.min(MAX_WAIT_MS, keepReady.seconds * 1000)
  await cordon(host, node)
  await poll(host, { intervalMs: POLL_MS }, async () => {
    const held = await evictAllButLast(host, node, keepReady.workloads).catch(nullIfUnavailable)
    if (held?.length === 0) return true
    const [first] = held ?? []
    const status = first
      ? `${first.reason}. To go on and take it down: kubectl delete pod ${kubectlTargetOf(first.pod)}`
      : "the Kubernetes API doesn't list the pods"
    const ms = context.elapsed() - began
    if (context.signal.aborted || ms >= limit)
      throw new DroverError(
        'node.drain',
        `${node} hasn't been drained after ${String(Math.round(ms / 1000))} s: ${status}`,
      )
    context.reportProgress(
      `minute ${String(Math.floor(ms / 60_000) + 1)} of ${String(Math.ceil(limit / 60_000))}: ${status}`,
    )
    return false
  })
}
