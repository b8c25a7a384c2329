import type { InspectionParams, NodeWorkloads } from '@drover/protocol/inspections'
import { volumeHealthOf } from '../../core/kubernetes/longhorn.ts'
import {
  containerOf,
  isDaemonSet,
  isServing,
  podsOfWorkload,
  workloadOf,
  WorkloadPodSchema,
} from '../../core/kubernetes/workload-pods.ts'
import type { HostReader } from '../../host/host.ts'
import { ApiUnavailableError } from '../../host/kube.ts'
import { createClusterApi } from '../../host/read/addons/cluster-api.ts'
import { readLonghornObjects } from '../../host/read/longhorn.ts'
import { listPodsBeside, runningPodsQuery } from '../../host/read/workload-pods.ts'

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
  return {
    workloads: names.map((name) => ({
      name,
      ready: podsOfWorkload(pods, name, node).filter(isServing).length,
      isDaemonSet: isDaemonSet(name),
    })),
    volumes: (await readVolumeHealth(host))
      .filter(({ nodes }) => nodes.includes(node))
      .map(({ name, robustness }) => ({ name, isHealthy: robustness === 'healthy' })),
    containers: here.flatMap((pod) => containerOf(pod) ?? []),
  }
}
