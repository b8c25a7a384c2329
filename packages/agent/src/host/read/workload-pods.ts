import * as z from 'zod'
import { podNotReadyReason } from '../../core/kubernetes/pods.ts'
import { ConditionsSchema } from '../../core/kubernetes/workload.ts'
import {
  isLive,
  isServing,
  podNameOf,
  parseWorkloadName,
  type WorkloadPod,
  WorkloadPodSchema,
} from '../../core/kubernetes/workload-pods.ts'
import type { ClusterApi } from './addons/cluster-api.ts'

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

/** Returns null if the workload is gone, and undefined for a kind without replicas. */
const readScaled = async (api: ClusterApi, workload: string) => {
  const { kind, namespace, name } = parseWorkloadName(workload)
  const group = SCALED_KINDS[kind]
  return group && api.object(`${group}/namespaces/${namespace}/${kind.toLowerCase()}s/${name}`, ScaledSchema)
}

/** Returns how many pods a workload is meant to have: 0 if it is gone, and null for a kind without replicas. */
export const readDesiredReplicas = async (api: ClusterApi, workload: string): Promise<number | null> => {
  const found = await readScaled(api, workload)
  if (found === undefined) return null
  return found === null || found.metadata.deletionTimestamp !== undefined ? 0 : found.spec.replicas
}

/** Says why a workload with these pods lacks a ready one. */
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
