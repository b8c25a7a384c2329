import type { InspectionParams, LateWorkloads, NodeWorkloads } from '@drover/protocol/inspections'
import { volumeHealthOf } from '../../core/kubernetes/longhorn.ts'
import {
  containerOf,
  isDaemonSet,
  isLive,
  isServing,
  isUnschedulable,
  type WorkloadPod,
  podsOfWorkload,
  workloadOf,
  WorkloadPodSchema,
} from '../../core/kubernetes/workload-pods.ts'
import { truncateText } from '../../core/text.ts'
import type { HostReader } from '../../host/host.ts'
import { ApiUnavailableError } from '../../host/kube.ts'
import { type ClusterApi, createClusterApi } from '../../host/read/addons/cluster-api.ts'
import { readLonghornObjects } from '../../host/read/longhorn.ts'
import {
  explainMissingPods,
  listPodsBeside,
  readDesiredReplicas,
  runningPodsQuery,
} from '../../host/read/workload-pods.ts'

const readVolumeHealth = async (host: HostReader): Promise<ReturnType<typeof volumeHealthOf>> => {
  const lists = await readLonghornObjects(host.kube)
  if (lists === null) throw new ApiUnavailableError("the Kubernetes API doesn't list Longhorn's volumes")
  return volumeHealthOf(lists)
}

/** Reports the workloads and Longhorn volumes that depend on a Node. */
export const inspectNodeWorkloads = async (
  host: HostReader,
  { node }: InspectionParams<'node-workloads'>,
): Promise<NodeWorkloads> => {
  const api = createClusterApi(host)
  const here = await api.list(`/api/v1/pods?${runningPodsQuery(`spec.nodeName=${node}`)}`, WorkloadPodSchema)
  const names = [...new Set(here.flatMap((pod) => workloadOf(pod) ?? []))].toSorted()
  const pods = await listPodsBeside(api, names)
  const volumes = (await readVolumeHealth(host)).filter(
    ({ nodes, robustness }) => nodes.includes(node) && robustness !== 'faulted',
  )
  const rebuilding = volumes.filter(({ rebuildSources }) => rebuildSources.includes(node))
  return {
    workloads: names.map((name) => ({
      name,
      ready: podsOfWorkload(pods, name, node).filter(isServing).length,
      isDaemonSet: isDaemonSet(name),
    })),
    volumes: volumes.map(({ name, robustness }) => ({ name, isHealthy: robustness === 'healthy' })),
    ...(rebuilding.length === 0 ? {} : { rebuilding: rebuilding.slice(0, 20).map(({ name }) => name) }),
    containers: here.flatMap((pod) => containerOf(pod) ?? []),
  }
}

type LateParams = InspectionParams<'late-workloads'>

const MAX_EXPLAINED = 3

/**
 * Returns how many ready pods a workload should have. A workload without a replica count is expected to have
 * as many as before, because its operator may not have replaced an evicted pod yet. A DaemonSet's current
 * pods are counted instead, because it decides immediately whether a Node gets a pod.
 */
const countExpected = async (
  api: ClusterApi,
  { name, ready }: NodeWorkloads['workloads'][number],
  { pods, returns }: { readonly pods: readonly WorkloadPod[]; readonly returns: boolean },
): Promise<number> => {
  const desired = isDaemonSet(name)
    ? pods.filter(isLive).length
    : ((await readDesiredReplicas(api, name, pods)) ?? ready)
  return Math.min(ready, desired - (returns ? 0 : pods.filter(isUnschedulable).length))
}

const findLateWorkloads = async (
  api: ClusterApi,
  { node, before, hasRebooted, returns }: LateParams,
): Promise<LateWorkloads['workloads']> => {
  const all = await listPodsBeside(
    api,
    before.workloads.map(({ name }) => name),
  )
  const isStale = (pod: WorkloadPod): boolean =>
    hasRebooted && before.containers.includes(containerOf(pod) ?? '')
  const late: LateWorkloads['workloads'] = []
  for (const workload of before.workloads) {
    const pods = podsOfWorkload(all, workload.name, node)
    const ready = pods.filter((pod) => isServing(pod) && !isStale(pod)).length
    const expected = ready >= workload.ready ? 0 : await countExpected(api, workload, { pods, returns })
    if (ready >= expected) continue
    const problem =
      late.length < MAX_EXPLAINED
        ? `has ${String(ready)} of ${String(expected)} pods ready (${await explainMissingPods(api, workload.name, pods)})`
        : ''
    late.push({ name: workload.name, problem: truncateText(problem, 300) })
  }
  return late
}

/**
 * Reports the workloads and volumes that are less healthy than in `params.before`. Anything that has since
 * been deleted, scaled down or detached is ignored.
 */
export const inspectLateWorkloads = async (host: HostReader, params: LateParams): Promise<LateWorkloads> => {
  const wasHealthy = new Map(params.before.volumes.map(({ name, isHealthy }) => [name, isHealthy]))
  return {
    workloads: await findLateWorkloads(createClusterApi(host), params),
    volumes: (wasHealthy.size === 0 ? [] : await readVolumeHealth(host))
      .filter(({ name, robustness }) =>
        robustness === 'faulted' ? wasHealthy.has(name) : robustness === 'degraded' && wasHealthy.get(name),
      )
      .map(({ name, robustness }, at) => ({ name, problem: at < MAX_EXPLAINED ? `is ${robustness}` : '' })),
  }
}
