import { FullPodSchema } from '../../core/kubernetes/pod-spec.ts'
import type { NamespaceObjects } from '../../core/volumes/claim-users.ts'
import type { HostReader } from '../host.ts'
import { createClusterApi } from './addons/cluster-api.ts'
import { listWorkloads } from './scalable-workloads.ts'

export const listPods = (host: HostReader, namespace: string): Promise<NamespaceObjects['pods']> =>
  createClusterApi(host).list(`/api/v1/namespaces/${namespace}/pods`, FullPodSchema)

/**
 * Pods are listed after workloads, so that the list includes any pod that a controller created before it saw
 * a scale-down.
 */
export const readNamespaceObjects = async (
  host: HostReader,
  namespace: string,
): Promise<NamespaceObjects> => {
  const workloads = await listWorkloads(host, { namespace })
  return { workloads, pods: await listPods(host, namespace) }
}
