import { type Workload, WorkloadSchema } from '../../../core/kubernetes/workload.ts'
import { type ClusterApi, labelQuery } from './cluster-api.ts'
import { workloadNotReadyReason } from './workloads.ts'

const DEPLOYER = 'longhorn-driver-deployer'
/** The last workload that the deployer creates. */
const PLUGIN = 'longhorn-csi-plugin'
const MANAGED_BY_LONGHORN = labelQuery('longhorn.io/managed-by=longhorn-manager')

/**
 * Returns why a release of Longhorn can't provide volumes yet, and null for any other release. Longhorn
 * creates its CSI driver and engine itself, after Helm's workloads have become ready.
 */
export const longhornDriverNotReadyReason = async (
  api: ClusterApi,
  release: readonly Workload[],
): Promise<string | null> => {
  const namespace = release.find(({ metadata }) => metadata.name === DEPLOYER)?.metadata.namespace
  if (namespace === undefined) return null
  const list = async (kind: Workload['kind']): Promise<readonly Workload[]> => {
    const path =
      `/apis/apps/v1/namespaces/${namespace}/${kind.toLowerCase()}s?${MANAGED_BY_LONGHORN}` as const
    return (await api.list(path, WorkloadSchema)).map((workload) => ({ ...workload, kind }))
  }
  const workloads = [...(await list('DaemonSet')), ...(await list('Deployment'))]
  for (const workload of workloads) {
    const reason = await workloadNotReadyReason(api, workload)
    if (reason !== null) return reason
  }
  return workloads.some(({ metadata }) => metadata.name === PLUGIN)
    ? null
    : `Longhorn hasn't deployed its CSI driver yet; to see why: kubectl -n ${namespace} logs deployment/${DEPLOYER}`
}
