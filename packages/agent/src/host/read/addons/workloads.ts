import {
  type Metadata,
  rolloutGapOf,
  type Workload,
  WORKLOAD_KINDS,
  WorkloadSchema,
} from '../../../core/kubernetes/workload.ts'
import { type ClusterApi, labelQuery } from './cluster-api.ts'
import {
  describeUnreadyPod,
  hasPodEnded,
  isOnUnreachableNode,
  isPodReady,
  listPodsOf,
  type Pod,
  PodSchema,
} from './pods.ts'

export type ObjectName = { readonly namespace: string; readonly name: string }

export const MANAGED_BY_HELM = labelQuery('app.kubernetes.io/managed-by=Helm')
const NOT_MANAGED_BY_HELM = labelQuery('app.kubernetes.io/managed-by!=Helm')

const resourceOf = (kind: Workload['kind']): string => `${kind.toLowerCase()}s`

export const workloadPathOf = ({ kind, metadata }: Workload): `/${string}` =>
  `/apis/apps/v1/namespaces/${metadata.namespace}/${resourceOf(kind)}/${metadata.name}`

export const belongsToRelease = ({ annotations }: Metadata, { namespace, name }: ObjectName): boolean =>
  annotations['meta.helm.sh/release-name'] === name &&
  annotations['meta.helm.sh/release-namespace'] === namespace

/**
 * Lists a Helm release's workloads in all namespaces. Those that an operator creates in the release's
 * namespace count if they inherit its annotations, as Prometheus does.
 */
export const listReleaseWorkloads = async (
  api: ClusterApi,
  release: ObjectName,
): Promise<readonly Workload[]> => {
  const workloads: Workload[] = []
  for (const kind of WORKLOAD_KINDS)
    for (const path of [
      `/apis/apps/v1/${resourceOf(kind)}?${MANAGED_BY_HELM}`,
      `/apis/apps/v1/namespaces/${release.namespace}/${resourceOf(kind)}?${NOT_MANAGED_BY_HELM}`,
    ] as const)
      for (const one of await api.list(path, WorkloadSchema))
        if (belongsToRelease(one.metadata, release) && one.metadata.deletionTimestamp === undefined)
          workloads.push({ ...one, kind })
  return workloads
}

/** More pods than this on unreachable Nodes aren't excused, so that a poll stays short. */
const MAX_EXCUSED = 20

const onUnreachableNodes = async (api: ClusterApi, pods: readonly Pod[]): Promise<readonly Pod[]> => {
  const found: Pod[] = []
  for (const pod of pods.slice(0, MAX_EXCUSED)) if (await isOnUnreachableNode(api, pod)) found.push(pod)
  return found
}

/** Returns why a workload's current revision isn't available, or null if it is. */
export const workloadNotReadyReason = async (api: ClusterApi, workload: Workload): Promise<string | null> => {
  if (rolloutGapOf(workload) === null) return null
  const { kind, metadata, status } = workload
  const unready = (await listPodsOf(api, workload)).filter((pod) => !hasPodEnded(pod) && !isPodReady(pod))
  // A DaemonSet's pod can't move away from a host that is down, and that host is reported anyway.
  const excused = kind === 'DaemonSet' ? await onUnreachableNodes(api, unready) : []
  const gap = rolloutGapOf(workload, excused.length)
  if (gap === null) return null
  const [newest] = unready
    .filter((pod) => !excused.includes(pod))
    .toSorted((a, b) => b.metadata.creationTimestamp.localeCompare(a.metadata.creationTimestamp))
  if (newest !== undefined) return describeUnreadyPod(api, newest)
  const refusal = status.conditions.find(({ type }) => type === 'ReplicaFailure')?.message
  return `${kind} ${metadata.namespace}/${metadata.name}: ${refusal ?? gap}`
}

/** Returns why the pod of this name isn't ready, or null if it is ready or has completed. */
export const namedPodNotReadyReason = async (
  api: ClusterApi,
  { namespace, name }: ObjectName,
): Promise<string | null> => {
  const pod = await api.object(`/api/v1/namespaces/${namespace}/pods/${name}`, PodSchema)
  if (pod === null) return `pod ${namespace}/${name} doesn't exist`
  return isPodReady(pod) || pod.status.phase === 'Succeeded' ? null : describeUnreadyPod(api, pod)
}

/** Returns why a workload of this name, whatever its kind, isn't ready, or null if it is. */
export const namedWorkloadNotReadyReason = async (
  api: ClusterApi,
  { namespace, name }: ObjectName,
): Promise<string | null> => {
  for (const kind of WORKLOAD_KINDS) {
    const found = await api.object(
      `/apis/apps/v1/namespaces/${namespace}/${resourceOf(kind)}/${name}`,
      WorkloadSchema,
    )
    if (found !== null) return workloadNotReadyReason(api, { ...found, kind })
  }
  return `workload ${namespace}/${name} doesn't exist`
}
