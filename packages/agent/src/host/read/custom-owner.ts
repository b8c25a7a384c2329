import {
  ApiGroupsSchema,
  ApiResourcesSchema,
  CustomOwnerSchema,
  hasOwnerEnded,
  ScaleSchema,
} from '../../core/kubernetes/custom-owner.ts'
import { parseWorkloadName } from '../../core/kubernetes/workload-pods.ts'
import { ApiUnavailableError } from '../kube.ts'
import type { ClusterApi } from './addons/cluster-api.ts'

type Path = `/${string}`

/** Returns where an API version keeps an object, or null if it doesn't have that kind. */
export const findObjectPath = async (
  api: Pick<ClusterApi, 'object'>,
  version: string,
  { kind, namespace, name }: Readonly<Record<'kind' | 'namespace' | 'name', string>>,
): Promise<Path | null> => {
  const base: Path = version === 'v1' ? '/api/v1' : `/apis/${version}`
  const { resources = [] } = (await api.object(base, ApiResourcesSchema)) ?? {}
  const resource = resources.find((one) => one.kind === kind && !one.name.includes('/'))
  if (resource === undefined) return null
  return `${base}${resource.namespaced ? `/namespaces/${namespace}` : ''}/${resource.name}/${name}`
}

/**
 * Searches all API groups for the workload's kind, which several groups may have. Returns null if the kind
 * wasn't found and some group didn't answer. An aggregated API such as metrics-server's is often down during
 * a drain.
 */
const searchPaths = async (api: ClusterApi, workload: string): Promise<readonly Path[] | null> => {
  const listed = await api.object('/apis', ApiGroupsSchema)
  const versions = (listed?.groups ?? []).map(({ preferredVersion }) => preferredVersion.groupVersion)
  const paths: Path[] = []
  let isComplete = listed !== null
  for (const version of ['v1', ...versions]) {
    try {
      const path = await findObjectPath(api, version, parseWorkloadName(workload))
      if (path !== null) paths.push(path)
    } catch (error) {
      if (!(error instanceof ApiUnavailableError)) throw error
      isComplete = false
    }
  }
  return isComplete || paths.length > 0 ? paths : null
}

const findPaths = async (
  api: ClusterApi,
  workload: string,
  apiVersion: string | undefined,
): Promise<readonly Path[] | null> => {
  if (apiVersion === undefined) return searchPaths(api, workload)
  const path = await findObjectPath(api, apiVersion, parseWorkloadName(workload))
  return path === null ? null : [path]
}

/**
 * Returns how many pods a custom resource wants: 0 if it is gone or has ended, and null if it doesn't say.
 * `apiVersion` comes from one of its pods, if any is left.
 */
export const readCustomReplicas = async (
  api: ClusterApi,
  workload: string,
  apiVersion: string | undefined,
): Promise<number | null> => {
  const paths = await findPaths(api, workload, apiVersion)
  if (paths === null) return null
  for (const path of paths) {
    const owner = await api.object(path, CustomOwnerSchema)
    if (owner === null || hasOwnerEnded(owner)) continue
    return (await api.object(`${path}/scale`, ScaleSchema))?.spec.replicas ?? null
  }
  return 0
}
