import * as z from 'zod'
import { podNotReadyReason } from '../../core/kubernetes/pods.ts'
import { ConditionsSchema } from '../../core/kubernetes/workload.ts'
import {
  controllerOf,
  isDaemonSet,
  isLive,
  isServing,
  podNameOf,
  parseWorkloadName,
  type WorkloadPod,
  WorkloadPodSchema,
} from '../../core/kubernetes/workload-pods.ts'
import type { ClusterApi } from './addons/cluster-api.ts'
import { readCustomReplicas } from './custom-owner.ts'

/** Leaves out the pods that have ended, of which a cluster may keep thousands. */
export const runningPodsQuery = (...more: readonly string[]): string =>
  `fieldSelector=${encodeURIComponent(['status.phase!=Succeeded', 'status.phase!=Failed', ...more].join(','))}`

/** Lists the pods in the namespaces of these workloads. */
export const listPodsBeside = async (
  api: ClusterApi,
  workloads: readonly string[],
): Promise<readonly WorkloadPod[]> => {
  const pods: WorkloadPod[] = []
  for (const namespace of new Set(workloads.map((workload) => parseWorkloadName(workload).namespace)))
    pods.push(
      ...(await api.list(`/api/v1/namespaces/${namespace}/pods?${runningPodsQuery()}`, WorkloadPodSchema)),
    )
  return pods
}

const SCALED_KINDS: Readonly<Record<string, `/${string}`>> = {
  Deployment: '/apis/apps/v1',
  StatefulSet: '/apis/apps/v1',
  ReplicaSet: '/apis/apps/v1',
  ReplicationController: '/api/v1',
}

const ScaledSchema = z.object({
  metadata: z.object({ deletionTimestamp: z.string().optional() }),
  spec: z.object({ replicas: z.number().default(1) }),
  status: z.object({ conditions: ConditionsSchema }).prefault({}),
})

/** Returns the path of a workload that Kubernetes itself scales, and undefined for any other kind. */
export const scaledPathOf = (workload: string): `/${string}` | undefined => {
  const { kind, namespace, name } = parseWorkloadName(workload)
  const group = SCALED_KINDS[kind]
  return group && `${group}/namespaces/${namespace}/${kind.toLowerCase()}s/${name}`
}

/** Returns null if the workload is gone, and undefined for a kind without replicas. */
const readScaled = async (api: ClusterApi, workload: string) => {
  const path = scaledPathOf(workload)
  return path && api.object(path, ScaledSchema)
}

/** A custom resource may have the kind of a built-in one, as OpenKruise's StatefulSet does. */
const isCustom = (workload: string, apiVersion = 'apps/v1'): boolean =>
  scaledPathOf(workload) === undefined || !['apps/v1', 'v1'].includes(apiVersion)

/**
 * Returns the desired replica count of the workload that owns these pods. Returns 0 if the workload is gone,
 * and null if it has no replica count.
 */
export const readDesiredReplicas = async (
  api: ClusterApi,
  workload: string,
  [pod]: readonly WorkloadPod[],
): Promise<number | null> => {
  if (isDaemonSet(workload)) return null
  const apiVersion = pod && controllerOf(pod)?.apiVersion
  if (isCustom(workload, apiVersion)) return readCustomReplicas(api, workload, apiVersion)
  const found = await readScaled(api, workload)
  return found && found.metadata.deletionTimestamp === undefined ? found.spec.replicas : 0
}

/** Explains why a workload lacks a ready pod, given its current pods. */
export const explainMissingPods = async (
  api: ClusterApi,
  workload: string,
  pods: readonly WorkloadPod[],
): Promise<string> => {
  const unready = pods.find((pod) => isLive(pod) && !isServing(pod))
  if (unready !== undefined) {
    const { metadata, status } = unready
    const reason = podNotReadyReason(
      await api.text(`/api/v1/namespaces/${metadata.namespace}/pods/${metadata.name}`),
    )
    return `${podNameOf(unready)}: ${reason ?? (status.phase === 'Running' ? 'Running, but not ready' : status.phase)}`
  }
  const leaving = pods.find((pod) => !isLive(pod))
  const refusal = (await readScaled(api, workload))?.status.conditions.find(
    ({ type }) => type === 'ReplicaFailure',
  )
  return refusal?.message ?? (leaving ? `${podNameOf(leaving)} is terminating` : 'no new pod has started')
}
